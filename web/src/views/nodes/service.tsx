// Takes a list of nodes out of service and back. A node that is out for another reason keeps that reason.
import { useComputed, useSignal } from "@preact/signals";
import { request } from "../../api/connection";
import { slurm } from "../../api/paths";
import { Field, type Values } from "../../parts/form";
import { plural } from "../../parts/format";
import { bounded } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { type Holders, holdersPath, type NamedNode, summaryOf, useHolders } from "./holders";

const NAMED_JOBS_MAX = 20;
/** Begins the name of a field that says whether the nodes with a reason are resumed. */
const RESUMES = "resumes:";

const namesOf = (nodes: NamedNode[]) => nodes.map((it) => it.name).join();
const byReason = (nodes: NamedNode[]) => groupBy(nodes, (it) => (it.reason ? [it.reason] : []));

export const setState = (nodes: string, state: string, reason?: string) =>
  request("POST", slurm("nodes"), { name: [nodes], state: [state], reason });

/** A list that cannot be shown, such as a node set, is sent as it is. The cluster then takes or refuses it. */
const nodesOf = (list: string) =>
  request<Holders>("GET", holdersPath(list)).then(
    (answer) => answer.nodes,
    (): NamedNode[] => [],
  );

export async function takeOut(list: string, state: "DRAIN" | "DOWN", reason?: string) {
  const nodes = await nodesOf(list);
  if (!byReason(nodes).size) return setState(list, state, reason);
  const changed = nodes.filter((it) => state === "DOWN" || !it.is_drained);
  for (const [own, members] of byReason(changed)) await setState(namesOf(members), state, own);
  const others = nodes.filter((it) => !it.reason);
  if (others.length) await setState(namesOf(others), state, reason);
}

export async function resume(list: string, values: Values) {
  const nodes = await nodesOf(list);
  if (byReason(nodes).size < 2) return setState(namesOf(nodes.filter((it) => it.reason)) || list, "RESUME");
  const chosen = nodes.filter((it) => it.reason && values[RESUMES + it.reason]);
  if (!chosen.length) throw new Error("These nodes are out of service for different reasons. Choose at least one.");
  return setState(namesOf(chosen), "RESUME");
}

/** Without `list`, it asks for one. `isResume`: it offers the reasons, and otherwise it shows what is hit. */
export function Preview({ list, isResume }: { list?: string; isResume?: boolean }) {
  const typed = useSignal("");
  const nodes = useComputed(() => list ?? typed.value.trim()).value;
  const query = useHolders(nodes);
  const data = query.path === holdersPath(nodes) ? query.data : undefined;
  return (
    <>
      {!list && (
        <Field
          label="Nodes"
          name="nodes"
          required
          placeholder="n[1-4],gpu7"
          onInput={(event) => (typed.value = event.currentTarget.value)}
        />
      )}
      {data && (isResume ? <Reasons nodes={data.nodes} /> : <Effects {...data} />)}
    </>
  );
}

function Effects({ nodes, jobs }: Holders) {
  const ids = jobs.slice(0, NAMED_JOBS_MAX).map((it) => `${it.id} (${it.user})`);
  return (
    <>
      <p class="note grey">
        {plural(nodes.length, "node")}. {summaryOf(jobs)} {ids.length > 0 && `Jobs: ${ids.join(", ")}`}
        {jobs.length > NAMED_JOBS_MAX && ", …"}
      </p>
      {nodes.length > 1 &&
        [...byReason(nodes)].map(([reason, members]) => (
          <p class="note amber">
            The reason “<bdi>{reason}</bdi>” stays on {bounded(namesOf(members))}.
          </p>
        ))}
    </>
  );
}

/** The newest reason is chosen. It is usually that of the drain which now ends. */
function Reasons({ nodes }: { nodes: NamedNode[] }) {
  const groups = [...byReason(nodes)];
  if (groups.length < 2) return null;
  const newest = nodes.reduce((one, other) => (other.reason && other.reason_ms > one.reason_ms ? other : one)).reason;
  return (
    <>
      <p class="note amber">These nodes are out of service for different reasons. Only the chosen ones are resumed.</p>
      {groups.map(([reason, members]) => (
        <Field
          key={reason}
          label={`${reason} (${members.length === 1 ? namesOf(members) : plural(members.length, "node")})`}
          name={RESUMES + reason}
          type="checkbox"
          defaultChecked={reason === newest}
        />
      ))}
    </>
  );
}
