// What all tasks of an array have used, and the advice that fits them, as in seff.
import { bytes, duration, percent } from "../../parts/format";
import { Gauge, Loaded } from "../../parts/layout";
import { GapNote, type UsageProps, useLive } from "./live";
import { type NextRun, NextTime } from "./next-time";

interface Efficiency extends NextRun {
  runs: number;
  elapsed_s: number;
  time_limit_s: number | null;
  allocated_cpu_s: number;
  used_cpu_ms: number | null;
  is_cpu_lower_bound: boolean;
  mem_mib: number;
  used_mem_bytes: number | null;
  is_mem_lower_bound: boolean;
  gpus: number;
  mean_gpu_percent: number | null;
  has_unmeasured_gpus: boolean;
  unmeasured_nodes: string;
}

export function ArrayUsage(props: UsageProps) {
  const { query, isLive, gap } = useLive<Efficiency>(props, "efficiency", "samples");
  return (
    <Loaded query={query}>
      {(used) =>
        used.runs > 0 && (
          <>
            <Tiles used={used} missing={gap?.word} />
            <GapNote gap={gap} />
            {isLive && used.unmeasured_nodes && (
              <p class="note amber">CPUs and memory are incomplete. Not measured: {used.unmeasured_nodes}</p>
            )}
            <NextTime id={props.id} next={used} isOwn={props.isOwn} />
          </>
        )
      }
    </Loaded>
  );
}

function Tiles({ used, missing }: { used: Efficiency; missing?: string }) {
  return (
    <div class="tiles">
      <Gauge title="Longest task" part={used.elapsed_s} whole={used.time_limit_s ?? Infinity} format={duration} />
      <Gauge
        title={`CPU time of all tasks${used.is_cpu_lower_bound ? ", at least" : ""}`}
        part={used.used_cpu_ms && used.used_cpu_ms / 1000}
        whole={used.allocated_cpu_s}
        format={duration}
        missing={missing}
      />
      <Gauge
        title={`Peak memory of a task${used.is_mem_lower_bound ? ", at least" : ""}`}
        part={used.used_mem_bytes}
        whole={used.mem_mib * 2 ** 20}
        format={bytes}
        missing={missing}
      />
      {used.gpus > 0 && (
        <Gauge
          title={used.has_unmeasured_gpus ? "Load of the measured GPUs" : "GPU load, on average"}
          part={used.mean_gpu_percent}
          whole={100}
          format={(load) => percent(load, 100)}
          missing={missing}
        />
      )}
    </div>
  );
}
