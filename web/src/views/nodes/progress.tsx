// How far each drain is.
import { Card, Meter } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { summaryOf, useHolders } from "./holders";
import type { Node } from "./node";

/** Each drain that is shown asks for its jobs. */
const DRAINS_MAX = 5;
/** The names must fit into a URL. */
const ASKED_NODES_MAX = 200;

const isBusy = (node: Node) => node.alloc_cpus > 0 || node.state.includes("COMPLETING");

/** Nodes with the same reason are one drain. Those that still wait for jobs come first. */
export function DrainProgress({ nodes }: { nodes: Node[] }) {
  const drains = [...groupBy(nodes, (node) => (node.state.includes("DRAIN") ? [node.reason] : []))];
  drains.sort(([, a], [, b]) => Number(b.some(isBusy)) - Number(a.some(isBusy)) || b.length - a.length);
  if (!drains.length) return null;
  return (
    <Card title="Drains">
      {drains.slice(0, DRAINS_MAX).map(([reason, members]) => (
        <Drain key={reason} reason={reason} nodes={members} />
      ))}
    </Card>
  );
}

function Drain({ reason, nodes }: { reason: string; nodes: Node[] }) {
  const busy = nodes.filter(isBusy);
  const holders = useHolders(busy.length > ASKED_NODES_MAX ? "" : busy.map((it) => it.name).join()).data;
  const done = nodes.length - busy.length;
  return (
    <div class="pairs">
      <span>
        <b>
          <bdi>{reason}</bdi>
        </b>{" "}
        <small>{busy.length ? holders && summaryOf(holders.jobs) : "No job is left."}</small>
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
