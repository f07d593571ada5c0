// The jobs that hold resources of nodes, each with what its end waits for.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR, text } from "../../parts/column";
import { plural, time } from "../../parts/format";
import { JobLink } from "../../parts/links";
import { foldHosts, groupBy } from "../../parts/lists";
import { JobState } from "../jobs/job";

export interface Holder {
  id: string;
  name: string;
  user: string;
  state: string;
  waits_for: "cleanup" | "time_limit" | "proof" | "itself" | "resume";
  end_ms: number | null;
  /** This and the next: only in the answer for a single node. */
  cores: number[];
  gpus: number[];
}

export interface NamedNode {
  name: string;
  is_drained: boolean;
  reason: string;
  reason_ms: number;
}

/** The job that ends last comes last. */
export interface Holders {
  jobs: Holder[];
  nodes: NamedNode[];
}

const ENDS = {
  cleanup: "When its processes and the epilog have ended",
  proof: "When the lost node returns, or is proven to be off",
  itself: "It has no time limit",
  resume: "It is suspended",
};

export const byReason = (nodes: NamedNode[]) => groupBy(nodes, (it) => (it.reason ? [it.reason] : []));
export const namesOf = (nodes: NamedNode[]) => foldHosts(nodes.map((it) => it.name));
export const holdersPath = (nodes: string) => muster("nodes/jobs", { nodes });
export const useHolders = (nodes: string) => useQuery<Holders>(nodes !== "" && holdersPath(nodes), "nodes");

const endOf = ({ waits_for, end_ms }: Holder) =>
  waits_for === "time_limit" ? `${time((end_ms ?? 0) / 1000)} at the latest` : ENDS[waits_for];

export const HOLDER_COLUMNS: Column<Holder>[] = [
  text("Job", (it) => it.id, { show: (it) => <JobLink id={it.id} /> }),
  text("Name", (it) => it.name, MINOR),
  text("State", (it) => it.state, { show: (it) => <JobState state={it.state} /> }),
  text("User", (it) => it.user, MINOR),
  text("Ends", endOf),
];

export function summaryOf(jobs: Holder[]) {
  const last = jobs.at(-1);
  if (!last) return "No job runs there.";
  const users = new Set(jobs.map((it) => it.user)).size;
  const end = last.end_ms ? `The last ends ${endOf({ ...last, waits_for: "time_limit" })}.` : "No end is known.";
  return `${plural(jobs.length, "job")} of ${plural(users, "user")}. ${end}`;
}
