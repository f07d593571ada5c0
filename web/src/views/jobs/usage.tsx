// What a job has used of what it requested, and its steps.
import { type Column, MINOR, number, text } from "../../parts/column";
import { bytes, count, duration, energy, NONE, percent } from "../../parts/format";
import { Card, Gauge, Loaded, Meter, Tile } from "../../parts/layout";
import { Table } from "../../parts/table";
import { JobState } from "./job";
import { GapNote, type UsageProps, useLive } from "./live";
import { type NextRun, NextTime } from "./next-time";
import { type OverTime, UseCharts } from "./over-time";

interface Measures {
  cpus: number;
  mem_mib: number;
  elapsed_s: number;
  used_cpu_ms: number | null;
  used_mem_bytes: number | null;
  energy?: { joules: number; is_estimate: boolean } | null;
}

interface Step extends Measures {
  id: string;
  name: string;
  state: string;
  nodes: string;
  exit_code: string | null;
  unmeasured_nodes?: string;
}

interface Usage extends Measures, NextRun {
  gpus: number;
  over_time: OverTime | null;
  time_limit_s: number | null;
  is_cpu_lower_bound?: boolean;
  is_mem_lower_bound?: boolean;
  steps: Step[];
}

const cpuSeconds = ({ used_cpu_ms }: Measures) => used_cpu_ms && used_cpu_ms / 1000;
const meanCpus = ({ used_cpu_ms, elapsed_s }: Measures) =>
  elapsed_s ? used_cpu_ms && used_cpu_ms / 1000 / elapsed_s : null;

const COLUMNS: Column<Step>[] = [
  text("Step", (step) => step.id),
  text("Name", (step) => step.name),
  text("State", (step) => step.state, { show: (step) => <JobState state={step.state} /> }),
  text("Nodes", (step) => step.nodes, MINOR),
  number("CPUs", (step) => step.cpus, count, MINOR),
  number("Elapsed", (step) => step.elapsed_s, duration),
  number("CPU time", cpuSeconds, duration, MINOR),
  number("Memory, at least", (step) => step.used_mem_bytes, bytes, MINOR),
  text("Exit code", (step) => step.exit_code, MINOR),
];

const energyOf = (it: Measures) => energy(it.energy?.joules) + (it.energy?.is_estimate ? " (estimate)" : "");
const WITH_ENERGY = [
  ...COLUMNS,
  number<Step>("Energy", (step) => step.energy?.joules ?? null, energy, { show: energyOf }),
];

export function JobUsage(props: UsageProps) {
  const { id, isOwn } = props;
  const { query, isLive, gap } = useLive<Usage>(props, "usage", "often");
  return (
    <Loaded query={query}>
      {(usage) => (
        <>
          <div class="tiles">
            <Gauge title="Time used" part={usage.elapsed_s} whole={usage.time_limit_s ?? Infinity} format={duration} />
            <Gauge
              title={`CPUs used, on average${usage.is_cpu_lower_bound ? " at least" : ""}`}
              part={meanCpus(usage)}
              whole={usage.cpus}
              format={count}
              missing={gap?.word}
            />
            <Gauge
              title={`Peak memory${usage.is_mem_lower_bound ? ", at least" : ""}`}
              part={usage.used_mem_bytes}
              whole={usage.mem_mib * 2 ** 20}
              format={bytes}
              missing={gap?.word}
            />
            {usage.gpus > 0 && <GpuLoad {...usage} missing={gap?.word} />}
          </div>
          {usage.over_time && <IdleParts {...usage.over_time} />}
          <NextTime id={id} next={usage} isOwn={isOwn} />
          {usage.over_time && <UseCharts use={usage.over_time} cpus={usage.cpus} memMib={usage.mem_mib} />}
          {usage.energy && <p class="note grey">Energy used: {energyOf(usage)}</p>}
          {isLive && <Unmeasured steps={usage.steps} />}
          <GapNote gap={gap} />
          <Card title="Steps">
            <Table columns={usage.energy ? WITH_ENERGY : COLUMNS} rows={usage.steps} empty="No step has started." />
          </Card>
        </>
      )}
    </Loaded>
  );
}

function GpuLoad({ gpus, over_time: use, missing = "Not measured" }: Usage & { missing?: string }) {
  const load = use?.mean_gpu_percent ?? null;
  if (!use || load === null) {
    return (
      <Tile title="GPU load, on average" value={NONE}>
        <small>{missing}</small>
      </Tile>
    );
  }
  return (
    <Tile title="GPU load, on average" value={percent(load, 100)}>
      <Meter
        part={load}
        whole={100}
        text={`${use.idle_gpus} of ${gpus} idle`}
        tone={use.idle_gpus ? "amber" : "blue"}
      />
      {use.measured_gpus < gpus && <small>{gpus - use.measured_gpus} not measured</small>}
    </Tile>
  );
}

function IdleParts({ idle }: OverTime) {
  if (!idle) return null;
  const parts = idle.gpus.map(({ node, indices }) => `GPU ${indices.join(", ")} of ${node}`);
  if (idle.cpu_nodes) parts.push(`its CPUs on ${idle.cpu_nodes}`);
  if (idle.may_have_more) parts.push("and perhaps more");
  return parts.length ? <p class="note amber">Idle since the start of the job: {parts.join("; ")}.</p> : null;
}

function Unmeasured({ steps }: { steps: Step[] }) {
  const lists = new Set(steps.flatMap((step) => step.unmeasured_nodes || []));
  return lists.size ? (
    <p class="note amber">CPUs and memory are incomplete. Not measured: {[...lists].join(", ")}</p>
  ) : null;
}
