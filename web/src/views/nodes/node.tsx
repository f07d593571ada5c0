// A node as the map and lists show it.
import { type Paged, slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { count, mebibytes, sum } from "../../parts/format";
import { Badge, Gauge } from "../../parts/layout";
import type { Tone } from "../../parts/theme";

export interface Node {
  name: string;
  state: string[];
  reason: string;
  partitions: string[];
  cpus: number;
  alloc_cpus: number;
  real_memory: number;
  alloc_memory: number;
  gres: string;
  gres_used: string;
}

/** A summary of Slurm's state and flags. `mark` is an SVG path in a square of 10, for those who cannot tell colours. */
export interface Condition {
  name: string;
  tone: Tone;
  flags: string[];
  mark?: Path2D;
}

type Amount = (node: Node) => number;

const fields = "name,state,reason,partitions,cpus,alloc_cpus,real_memory,alloc_memory,gres,gres_used";
/** Thousands of nodes have only a few different lists. */
const parsedGres = new Map<string, { type: string; count: number }[]>();
const IDLE: Condition = { name: "idle", tone: "green", flags: [] };

/** The first that matches counts. */
export const CONDITIONS: Condition[] = [
  { name: "down", tone: "red", flags: ["DOWN", "FAIL", "ERROR", "INVALID_REG"], mark: new Path2D("M3 3l4 4M7 3L3 7") },
  { name: "drain", tone: "amber", flags: ["DRAIN"], mark: new Path2D("M7.5 2.5l-5 5") },
  {
    name: "power saving",
    tone: "grey",
    flags: ["POWERED_DOWN", "POWERING_DOWN", "POWERING_UP"],
    mark: new Path2D("M4.5 5h1"),
  },
  { name: "not responding", tone: "red", flags: ["NOT_RESPONDING", "UNKNOWN"], mark: new Path2D("M5 2v4M5 7v1") },
  { name: "allocated", tone: "blue", flags: ["ALLOCATED"] },
  { name: "mixed", tone: "blue", flags: ["MIXED", "COMPLETING"] },
  {
    name: "reserved",
    tone: "violet",
    flags: ["RESERVED", "MAINTENANCE", "FUTURE"],
    mark: new Path2D("M2 4h6M2 6.5h6"),
  },
  IDLE,
];

export const useNodes = () => useQuery<{ nodes: Node[] }>(slurm("nodes", { fields }), "nodes");
export const conditionOf = ({ state }: Node) =>
  CONDITIONS.find((it) => state.some((flag) => it.flags.includes(flag))) ?? IDLE;
export const isResumable = ({ state, reason }: Node) =>
  reason !== "" || state.some((flag) => /^(DOWN|DRAIN|FAIL|NOT_RESPONDING|REBOOT_|POWER(ING)?_DOWN)/.test(flag));
export const NodeState = ({ node }: { node: Node }) => (
  <Badge tone={conditionOf(node).tone} text={node.state.join(", ")} />
);

/** The GPUs of "gpu:a100:4(S:0-1),gpu:2,nic:1". Those without a type have the empty one. */
export function gpusIn(gres: string) {
  const known = parsedGres.get(gres);
  if (known) return known;
  const matches = [...gres.matchAll(/(?:^|,)gpu:(?:([^:,]+?):)??(\d+)(?=\(|,|$)/g)];
  const gpus = matches.map(([, type = "", count]) => ({ type: type === "(null)" ? "" : type, count: Number(count) }));
  parsedGres.set(gres, gpus);
  return gpus;
}

/** Without `type`, all GPUs count. */
export const gpuCount = (gres: string, type?: string) =>
  sum(gpusIn(gres), (it) => (type === undefined || it.type === type ? it.count : 0));

export const hasGpus = (node: Node) => gpuCount(node.gres) > 0;

/** It includes each GPU of which a job has a part, because no other job can get that GPU as a whole. */
export const allocatedGpus = (node: Node, type?: string) =>
  Math.min(gpuCount(node.gres, type), gpuCount(node.gres_used, type) + sharedGpus(node.gres_used, type));

/** "shard:a100:3(2/4,0/4,1/4)" gives 2. Shards without a type may be on a GPU of any type. */
function sharedGpus(gresUsed: string, type?: string) {
  const pools = [...gresUsed.matchAll(/(?:^|,)(?:shard|mps):(?:([^:,]+):)?\d+\(([\d/,]+)\)/g)];
  const ofType = pools.filter(([, own]) => type === undefined || own === undefined || own === type);
  return sum(ofType, ([, , parts = ""]) => parts.split(",").filter((part) => parseInt(part) > 0).length);
}

/** The GPUs that a job could get now: the node is in service, and has a CPU left. */
export function freeGpus(node: Node, type?: string) {
  const isOpen = node.gres && ["idle", "mixed"].includes(conditionOf(node).name) && node.alloc_cpus < node.cpus;
  return isOpen ? gpuCount(node.gres, type) - allocatedGpus(node, type) : 0;
}

/** A node is as full as its CPUs or its GPUs, whichever are fuller. */
export const fullness = (node: Node) =>
  Math.max(node.alloc_cpus / node.cpus, hasGpus(node) ? allocatedGpus(node) / gpuCount(node.gres) : 0);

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
    (node) => node.alloc_cpus,
  );
export const gpuLoad = (nodes: Node[]) =>
  loadOf(nodes.filter(hasGpus), "GPU", (node) => gpuCount(node.gres), allocatedGpus);

function loadOf(nodes: Node[], unit: Load["unit"], total: Amount, allocated: Amount): Load {
  const out = nodes.filter((node) => ["down", "drain", "not responding"].includes(conditionOf(node).name));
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
        part={sum(nodes, (it) => it.alloc_memory)}
        whole={sum(nodes, (it) => it.real_memory)}
        format={mebibytes}
        href={href}
      />
    </>
  );
}

/** Whether the site or one partition has GPUs. It fetches only the different kinds of nodes, and no list of nodes. */
export function useGpuPresence(partition = ""): "loading" | "unknown" | "present" | "absent" {
  const { data, error } = useQuery<Paged>(slurm("nodes", { count_by: "gres,partitions", limit: 0 }), "seldom");
  // PrivateData=nodes gives an error or no nodes.
  if (!data) return error ? "unknown" : "loading";
  if (!data.page.total) return "unknown";
  const isPresent = data.page.counts.some(
    ({ values: [gres = "", partitions = ""] }) =>
      gpuCount(gres) > 0 && (!partition || partitions.split(",").includes(partition)),
  );
  return isPresent ? "present" : "absent";
}
