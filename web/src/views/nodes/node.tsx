// A node as the map and lists show it.
import { muster, type Paged } from "../../api/paths";
import { useQuery } from "../../api/query";
import { count, mebibytes, sum } from "../../parts/format";
import { Badge, Gauge } from "../../parts/layout";
import type { Tone } from "../../parts/theme";

export interface Node {
  name: string;
  state: string;
  condition: string;
  reason: string;
  partitions: string[];
  cpus: number;
  allocated_cpus: number;
  mem_mib: number;
  allocated_mem_mib: number;
  gpus: { type: string; total: number; allocated: number; free: number }[];
  is_busy: boolean;
  is_drained: boolean;
  is_lost: boolean;
  is_being_fenced: boolean;
  is_resumable: boolean;
}

/** How a condition looks. `mark` is an SVG path in a square of 10, for those who cannot tell colours. */
export interface Condition {
  name: string;
  tone: Tone;
  mark?: Path2D;
}

type Amount = (node: Node) => number;

const IDLE: Condition = { name: "idle", tone: "green" };

/** The worst comes first. */
export const CONDITIONS: Condition[] = [
  { name: "down", tone: "red", mark: new Path2D("M3 3l4 4M7 3L3 7") },
  { name: "drain", tone: "amber", mark: new Path2D("M7.5 2.5l-5 5") },
  { name: "power_saving", tone: "grey", mark: new Path2D("M4.5 5h1") },
  { name: "not_responding", tone: "red", mark: new Path2D("M5 2v4M5 7v1") },
  { name: "reserved", tone: "violet", mark: new Path2D("M2 4h6M2 6.5h6") },
  { name: "allocated", tone: "blue" },
  { name: "mixed", tone: "blue" },
  IDLE,
];

export const useNodes = (nodes?: string) => useQuery<{ nodes: Node[] }>(muster("nodes", { nodes }), "nodes");
export const conditionOf = (node: Node) => CONDITIONS.find((it) => it.name === node.condition) ?? IDLE;
export const stateText = (node: Node) => node.state.replaceAll("+", ", ");
export const NodeState = ({ node }: { node: Node }) => <Badge tone={conditionOf(node).tone} text={stateText(node)} />;

export const hasGpus = (node: Node) => node.gpus.length > 0;
export const gpuCount = (node: Node) => sum(node.gpus, (it) => it.total);
export const allocatedGpus = (node: Node) => sum(node.gpus, (it) => it.allocated);
/** Without `type`, all GPUs count. */
export const freeGpus = (node: Node, type?: string) =>
  sum(node.gpus, (it) => (type === undefined || it.type === type ? it.free : 0));

/** A node is as full as its CPUs or its GPUs, whichever are fuller. */
export const fullness = (node: Node) =>
  Math.max(node.allocated_cpus / node.cpus, hasGpus(node) ? allocatedGpus(node) / gpuCount(node) : 0);

/** The CPUs or the GPUs of some nodes. */
export interface Load {
  unit: "CPU" | "GPU";
  total: number;
  allocated: number;
  /** The part of `total` that is not allocated, and whose nodes are down, drained or not responding. */
  outOfService: number;
}

export const cpuLoad = (nodes: Node[]) =>
  loadOf(
    nodes,
    "CPU",
    (node) => node.cpus,
    (node) => node.allocated_cpus,
  );
export const gpuLoad = (nodes: Node[]) => loadOf(nodes.filter(hasGpus), "GPU", gpuCount, allocatedGpus);

function loadOf(nodes: Node[], unit: Load["unit"], total: Amount, allocated: Amount): Load {
  const out = nodes.filter((node) => ["down", "drain", "not_responding"].includes(node.condition));
  return {
    unit,
    total: sum(nodes, total),
    allocated: sum(nodes, allocated),
    outOfService: sum(out, total) - sum(out, allocated),
  };
}

/** Tiles for what is allocated of these nodes. */
export function Allocation({ nodes, href }: { nodes: Node[]; href?: string }) {
  const gpus = gpuLoad(nodes);
  const gauge = ({ unit, total, allocated, outOfService }: Load) => (
    <Gauge title={`${unit}s allocated`} part={allocated} whole={total} format={count} href={href}>
      {outOfService > 0 && <small>{count(outOfService)} out of service</small>}
    </Gauge>
  );
  return (
    <>
      {gpus.total > 0 && gauge(gpus)}
      {gauge(cpuLoad(nodes))}
      <Gauge
        title="Memory allocated"
        part={sum(nodes, (it) => it.allocated_mem_mib)}
        whole={sum(nodes, (it) => it.mem_mib)}
        format={mebibytes}
        href={href}
      />
    </>
  );
}

/** Whether the site or some partitions have GPUs. It fetches no list of nodes. */
export function useGpuPresence(partitions = ""): "loading" | "unknown" | "present" | "absent" {
  const names = partitions.match(/[^,\s]+/g);
  const filter = ["gpus.total>0", names ? `partitions=${names.join("|")}` : ""];
  const { data, error } = useQuery<Paged>(muster("nodes", { filter, limit: 0 }), "seldom");
  // PrivateData=nodes gives an error.
  if (!data) return error ? "unknown" : "loading";
  return data.page.total ? "present" : "absent";
}
