// How far each drain is.
import { plural } from "../../parts/format";
import { Card, Meter } from "../../parts/layout";
import { NodeLinks } from "../../parts/links";
import { foldHosts, groupBy } from "../../parts/lists";
import { summaryOf, useHolders } from "./holders";
import type { Node } from "./node";

/** So many drains ask for their jobs. */
const ASKING_DRAINS_MAX = 5;
/** The names must fit into a URL. */
const ASKED_NODES_MAX = 200;

const isBusy = (node: Node) => node.is_busy;

/** Nodes with the same reason are one drain. Those that still wait for jobs come first. */
export function DrainProgress({ nodes }: { nodes: Node[] }) {
  const drains = [...groupBy(nodes, (node) => (node.is_drained ? [node.reason] : []))];
  drains.sort(([, a], [, b]) => Number(b.some(isBusy)) - Number(a.some(isBusy)) || b.length - a.length);
  if (!drains.length) return null;
  return (
    <Card title="Drains" aside={plural(drains.length, "reason")}>
      <div class="stack drains">
        {drains.map(([reason, members], at) => (
          <Drain key={reason} reason={reason} nodes={members} asksForJobs={at < ASKING_DRAINS_MAX} />
        ))}
      </div>
    </Card>
  );
}

function Drain({ reason, nodes, asksForJobs }: { reason: string; nodes: Node[]; asksForJobs: boolean }) {
  const busy = nodes.filter(isBusy);
  const holders = useHolders(
    !asksForJobs || busy.length > ASKED_NODES_MAX ? "" : busy.map((it) => it.name).join(),
  ).data;
  const done = nodes.length - busy.length;
  return (
    <div class="pairs">
      <span>
        <b>
          <bdi>{reason}</bdi>
        </b>{" "}
        <small>
          on <NodeLinks list={foldHosts(nodes.map((it) => it.name))} />.{" "}
          {busy.length ? holders && summaryOf(holders.jobs) : "No job is left."}
        </small>
      </span>
      <Meter
        part={done}
        whole={nodes.length}
        text={`${done} of ${nodes.length} drained`}
        tone={busy.length ? "amber" : "green"}
      />
    </div>
  );
}
