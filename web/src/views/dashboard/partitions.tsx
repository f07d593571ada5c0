// The load of each partition.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, linked, MINOR, number } from "../../parts/column";
import { count, minutes, sum } from "../../parts/format";
import { Badge, Loaded, Meter } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { freeGpus, gpuCount, type Node } from "../nodes/node";
import { type Census, countIn } from "./census";

interface Partition {
  name: string;
  partition: { state: [string] };
  nodes: { total: number };
  maximums: { time: number | null };
}

export function Partitions({ nodes = [], census }: { nodes?: Node[]; census?: Census }) {
  const query = useQuery<{ partitions: Partition[] }>(slurm("partitions"), "often");
  const members = groupBy(nodes, (node) => node.partitions);
  const cpus = ({ name }: Partition, key: "cpus" | "alloc_cpus") => sum(members.get(name) ?? [], (node) => node[key]);
  const jobs = ({ name }: Partition) => census?.filter((it) => it.partitions.includes(name));
  const gpus = ({ name }: Partition) => (
    <a href={link("nodes", { by: "table", gpu: "*", search: name })}>
      {count(sum(members.get(name) ?? [], (it) => freeGpus(it)))}
    </a>
  );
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
    number("Running", (it) => countIn(jobs(it), "RUNNING")),
    number("Pending", (it) => countIn(jobs(it), "PENDING")),
    ...(nodes.some((node) => node.gres && gpuCount(node.gres))
      ? [{ title: "Free GPUs", show: gpus, isNumber: true }]
      : []),
    {
      title: "CPUs allocated",
      show: (it) => <Meter part={cpus(it, "alloc_cpus")} whole={cpus(it, "cpus")} />,
      ...MINOR,
    },
  ];
  return (
    <Loaded query={query}>
      {({ partitions }) => <Table columns={columns} rows={partitions} empty="There are no partitions." />}
    </Loaded>
  );
}
