// Links to the nodes and jobs that a text names.
import { time } from "./format";
import { bounded } from "./layout";
import { link } from "./route";

/** A value that a sentence of the API contains as text. */
export interface Mention {
  text: string;
  kind: "time" | "nodes" | "job";
  time_ms: number | null;
}

/** One node has its own view. Several are listed in the table of nodes. */
export function NodeLinks({ list }: { list: string }) {
  const href = /[[,]/.test(list) ? link("nodes", { by: "table", search: list }) : link(["nodes", list]);
  return <a href={href}>{bounded(list)}</a>;
}

/** The tasks of an array that wait have no view of their own. */
export const jobHref = (id: string) => link(["jobs", id.replace(/_\[.*/, "")]);
export const JobLink = ({ id }: { id: string }) => <a href={jobHref(id)}>{id}</a>;

/** Links the ids of "afterok:12:13(unfulfilled)". */
export function Dependencies({ text }: { text: string }) {
  return <>{text.split(/(?<=:)(\d+(?:_\d+)?)/).map((part, at) => (at % 2 ? <JobLink id={part} /> : part))}</>;
}

/** Times are written in the browser's zone, like all others of the page. */
export function Sentence({ text, mentions }: { text: string; mentions: Mention[] }) {
  if (!mentions.length) return <>{text}</>;
  const escaped = mentions.map((it) => it.text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  const whole = new RegExp(`(?<![\\w/=-])(${escaped.sort((a, b) => b.length - a.length).join("|")})(?![\\w/[-])`);
  const shown = (part: string) => {
    const mention = mentions.find((it) => it.text === part);
    if (mention?.kind === "time") return <time>{time((mention.time_ms ?? 0) / 1000)}</time>;
    return mention?.kind === "nodes" ? <NodeLinks list={part} /> : <JobLink id={part} />;
  };
  return <>{text.split(whole).map((part, at) => (at % 2 ? shown(part) : part))}</>;
}
