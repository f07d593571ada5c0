// The load of each partition.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, linked, MINOR, number } from "../../parts/column";
import { count, minutes, NONE, percent, plural, sum } from "../../parts/format";
import { Badge, Loaded, Meter } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { cpuLoad, freeGpus, gpuLoad, hasGpus, type Load, type Node } from "../nodes/node";
import type { QueueCounts } from "./counts";

interface Partition {
  name: string;
  partition: { state: [string] };
  nodes: { total: number };
  maximums: { time: number | null };
}

export function Partitions({ nodes = [], counts }: { nodes?: Node[]; counts?: QueueCounts }) {
  const query = useQuery<{ partitions: Partition[] }>(slurm("partitions"), "often");
  const members = groupBy(nodes, (node) => node.partitions);
  const nodesOf = ({ name }: Partition) => members.get(name) ?? [];
  const jobs = ({ name }: Partition, state: "running" | "pending") =>
    counts ? (counts.partitions.find((it) => it.name === name)?.[state] ?? 0) : null;
  const gpus = (partition: Partition) => {
    if (!nodesOf(partition).some(hasGpus)) return NONE;
    const free = sum(nodesOf(partition), (it) => freeGpus(it));
    return <a href={link("nodes", { by: "table", gpu: "*", search: partition.name })}>{count(free)}</a>;
  };
  const badge = (state: string) => <Badge tone={state === "UP" ? "green" : "amber"} text={state} />;
  const columns: Column<Partition>[] = [
    linked(
      "Name",
      (it) => it.name,
      (it) => link("jobs", { partition: it.name }),
    ),
    { title: "State", show: (it) => badge(it.partition.state[0]) },
    number("Nodes", (it) => it.nodes.total, count, MINOR),
    number("Time limit", (it) => it.maximums.time, minutes, MINOR),
    number("Running", (it) => jobs(it, "running")),
    number("Pending", (it) => jobs(it, "pending")),
    ...(nodes.some(hasGpus) ? [{ title: "Free GPUs", show: gpus, isNumber: true }] : []),
    { title: "Allocated", show: (it) => loadsOf(nodesOf(it)).map((load) => <LoadBar {...load} />), ...MINOR },
  ];
  return (
    <Loaded query={query}>
      {({ partitions }) => <Table columns={columns} rows={partitions} empty="There are no partitions." />}
    </Loaded>
  );
}

/** A partition that has nodes with GPUs and nodes without gets both bars. */
function loadsOf(nodes: Node[]): Load[] {
  if (!nodes.some(hasGpus)) return [cpuLoad(nodes)];
  return nodes.every(hasGpus) ? [gpuLoad(nodes)] : [gpuLoad(nodes), cpuLoad(nodes)];
}

function LoadBar({ unit, total, allocated, outOfService }: Load) {
  return (
    <div class="load" title={`${count(allocated)} allocated, ${count(outOfService)} out of service`}>
      <Meter part={allocated} whole={total} text={`${percent(allocated, total)} of ${plural(total, unit)}`} />
    </div>
  );
}
