// What a job has used of what it requested, and its steps.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR, number, text } from "../../parts/column";
import { bytes, count, duration, energy } from "../../parts/format";
import { Card, Gauge, Loaded } from "../../parts/layout";
import { Table } from "../../parts/table";
import { JobState } from "./job";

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

interface Usage extends Measures {
  time_limit_s: number | null;
  is_complete: boolean;
  steps: Step[];
}

const cpuSeconds = ({ used_cpu_ms }: Measures) => used_cpu_ms && used_cpu_ms / 1000;
const meanCpus = ({ used_cpu_ms, elapsed_s }: Measures) =>
  elapsed_s ? used_cpu_ms && used_cpu_ms / 1000 / elapsed_s : null;

const COLUMNS: Column<Step>[] = [
  text("Step", (step) => step.id),
  text("Name", (step) => step.name),
  text("State", (step) => step.state, { show: (step) => <JobState states={[step.state]} /> }),
  text("Nodes", (step) => step.nodes, MINOR),
  number("CPUs", (step) => step.cpus, count, MINOR),
  number("Elapsed", (step) => step.elapsed_s, duration),
  number("CPU time", cpuSeconds, duration, MINOR),
  number("Peak memory", (step) => step.used_mem_bytes, bytes, MINOR),
  text("Exit code", (step) => step.exit_code, MINOR),
];

const energyOf = (it: Measures) => energy(it.energy?.joules) + (it.energy?.is_estimate ? " (estimate)" : "");
const WITH_ENERGY = [
  ...COLUMNS,
  number<Step>("Energy", (step) => step.energy?.joules ?? null, energy, { show: energyOf }),
];

/** `isLive`: the nodes are asked too. Until they answer, or if that is refused, the controller's own record shows. */
export function JobUsage({ id, isLive = false }: { id: string; isLive?: boolean }) {
  const live = useQuery<Usage>(isLive && muster(["job", id, "usage"], { live: true }), "often");
  const recorded = useQuery<Usage>(!live.data && muster(["job", id, "usage"]), "often");
  return (
    <Loaded query={live.data ? live : recorded}>
      {(usage) => (
        <>
          <div class="tiles">
            <Gauge title="Time used" part={usage.elapsed_s} whole={usage.time_limit_s ?? Infinity} format={duration} />
            <Gauge title="CPUs used, on average" part={meanCpus(usage)} whole={usage.cpus} format={count} />
            <Gauge title="Peak memory" part={usage.used_mem_bytes} whole={usage.mem_mib * 2 ** 20} format={bytes} />
          </div>
          {usage.energy && <p class="note grey">Energy used: {energyOf(usage)}</p>}
          {live.data && <Unmeasured steps={usage.steps} />}
          {!usage.is_complete && !live.data && (!isLive || !!live.error) && (
            <p class="note grey">
              CPUs and memory count only the steps that have ended. The job's owner, root and SlurmUser also see running
              steps.
            </p>
          )}
          <Card title="Steps">
            <Table columns={usage.energy ? WITH_ENERGY : COLUMNS} rows={usage.steps} empty="No step has started." />
          </Card>
        </>
      )}
    </Loaded>
  );
}

function Unmeasured({ steps }: { steps: Step[] }) {
  const lists = new Set(steps.flatMap((step) => step.unmeasured_nodes || []));
  return lists.size ? (
    <p class="note amber">CPUs and memory are incomplete. Not measured: {[...lists].join(", ")}</p>
  ) : null;
}
