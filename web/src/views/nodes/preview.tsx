// The nodes, reasons and jobs that a dialog will change.
import { useEffect, useState } from "preact/hooks";
import { messageOf } from "../../api/answer";
import { ERRORS, Field } from "../../parts/form";
import { plural } from "../../parts/format";
import { bounded } from "../../parts/layout";
import { commonDrain } from "./common-drain";
import { byReason, type Holders, type NamedNode, namesOf, summaryOf, useHolders } from "./holders";
import { type Change, CHOSEN } from "./service";

const NAMED_JOBS_MAX = 20;
const SKIPPED = "These nodes are out of service. They are skipped, unless you choose to replace their reason:";
const CHOICES: Record<Change, string> = {
  DRAIN: SKIPPED,
  DOWN: SKIPPED,
  RESUME: "Only the chosen nodes are resumed:",
  REBOOT: "These nodes reboot only if you choose them. They then lose their reason, and may return to service:",
};

/** Without `list`, it asks for one. */
export function Preview({ list, change }: { list?: string; change: Change }) {
  const [typed, setTyped] = useState("");
  const nodes = list ?? typed.trim();
  const { data, error } = useHolders(nodes);
  return (
    <>
      {!list && (
        <Field
          label="Nodes"
          name="nodes"
          errors={ERRORS.nodes}
          required
          placeholder="n[1-4],gpu7"
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      )}
      {data && change !== "RESUME" && <Effects {...data} />}
      {data && <Reasons key={nodes} nodes={data.nodes} change={change} />}
      {!data && !!error && (
        <>
          <p class="note grey">These nodes cannot be listed. {messageOf(error)}</p>
          <Field label="It is a node set. Change all of it, whatever the reasons" name="unlisted" type="checkbox" />
        </>
      )}
    </>
  );
}

function Effects({ nodes, jobs }: Holders) {
  const ids = jobs.slice(0, NAMED_JOBS_MAX).map((it) => `${it.id} (${it.user})`);
  return (
    <p class="note grey">
      {plural(nodes.length, "node")}: {bounded(`${namesOf(nodes)}.`)} {summaryOf(jobs)}{" "}
      {ids.length > 0 && `Jobs: ${ids.join(", ")}`}
      {jobs.length > NAMED_JOBS_MAX && ", …"}
    </p>
  );
}

function Reasons({ nodes, change }: { nodes: NamedNode[]; change: Change }) {
  const [proposed, setProposed] = useState<string>();
  // Only once: a reason that appears while the dialog is open is never proposed.
  useEffect(() => {
    if (change === "RESUME") commonDrain(nodes).then(setProposed, () => setProposed(undefined));
  }, []);
  const groups = [...byReason(nodes)];
  if (!groups.length)
    return change === "RESUME" ? <p class="note grey">No reason is set on {bounded(`${namesOf(nodes)}.`)}</p> : null;
  if (nodes.length === 1) {
    return (
      <p class="note amber">
        {namesOf(nodes)} loses its reason “<bdi>{nodes[0]?.reason}</bdi>”
        {change === "REBOOT" && ", and may return to service"}.
      </p>
    );
  }
  return (
    <div class="note amber stack">
      {CHOICES[change]}
      {groups.map(([reason, members]) => (
        <Field
          key={reason}
          label={`${reason} (${namesOf(members)})`}
          name={CHOSEN + reason}
          type="checkbox"
          defaultChecked={reason === proposed}
        />
      ))}
    </div>
  );
}
