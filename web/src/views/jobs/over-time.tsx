// Charts of what a job has used since its start.
import { Chart } from "../../parts/chart";
import { count, duration, plural } from "../../parts/format";
import { Card } from "../../parts/layout";

type Values = (number | null)[];

export interface OverTime {
  start_ms: number;
  interval_s: number;
  nodes: number;
  cpus: Values;
  mem_mib: Values;
  gpu_percent: Values;
  gpu_mem_mib: Values;
  mean_gpu_percent: number | null;
  measured_gpus: number;
  idle_gpus: number;
  idle?: { gpus: { node: string; indices: number[] }[]; cpu_nodes: string; may_have_more: boolean };
}

const GIB_FROM_MIB = 8_192;
/** If a job has used less of its allocation, a line for the allocation would flatten the chart. */
const DRAWN_LIMIT_SHARE = 0.25;

/** `cpus` and `memMib` are what the job was given. */
export function UseCharts({ use, cpus, memMib }: { use: OverTime; cpus: number; memMib: number }) {
  const times = use.cpus.map((_, at) => Math.floor(use.start_ms / 1000) + (at + 0.5) * use.interval_s);
  const peakOf = (values: Values) => Math.max(0, ...values.map(Number));
  const memory = (title: string, values: Values, givenMib: number) => {
    const isLarge = peakOf(values) >= GIB_FROM_MIB;
    const unit = isLarge ? 1024 : 1;
    const scaled = values.map((it) => it && it / unit);
    return chart(`${title}, ${isLarge ? "GiB" : "MiB"}`, "Highest sample", scaled, givenMib / unit);
  };
  const chart = (title: string, label: string, values: Values, limit: number, limitLabel = "Allocated") => {
    if (values.every((it) => it === null)) return null;
    const isLimitFar = peakOf(values) < DRAWN_LIMIT_SHARE * limit;
    const series = [{ label, values }];
    if (limit && !isLimitFar) series.push({ label: limitLabel, values: times.map(() => limit) });
    return (
      <Card title={title} aside={`Each ${duration(use.interval_s)}, on ${plural(use.nodes, "node")}`}>
        <Chart times={times} series={series} height={120} />
        {isLimitFar && (
          <small>
            {limitLabel}: {count(limit)}, above the top of this chart.
          </small>
        )}
      </Card>
    );
  };
  return (
    <div class="charts">
      {chart("CPUs", "Busy", use.cpus, cpus)}
      {memory("Memory", use.mem_mib, memMib)}
      {chart("GPU load, %", "Mean", use.gpu_percent, 100, "Full")}
      {memory("GPU memory", use.gpu_mem_mib, 0)}
    </div>
  );
}
