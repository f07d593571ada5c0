// Charts of what a job has used since its start.
import { Chart, type Series } from "../../parts/chart";
import { duration, plural } from "../../parts/format";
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
}

const GIB_FROM_MIB = 8_192;

/** `cpus` and `memMib` are what the job was given. */
export function UseCharts({ use, cpus, memMib }: { use: OverTime; cpus: number; memMib: number }) {
  const times = use.cpus.map((_, at) => Math.floor(use.start_ms / 1000) + (at + 0.5) * use.interval_s);
  const line = (label: string, values: Values, unit = 1) => ({ label, values: values.map((it) => it && it / unit) });
  const limit = (label: string, value: number, unit = 1) =>
    value
      ? [
          line(
            label,
            times.map(() => value),
            unit,
          ),
        ]
      : [];
  const memory = (title: string, values: Values, givenMib: number) => {
    const isLarge = Math.max(givenMib, ...values.map(Number)) >= GIB_FROM_MIB;
    const unit = isLarge ? 1024 : 1;
    return chart(`${title}, ${isLarge ? "GiB" : "MiB"}`, [
      line("Peak", values, unit),
      ...limit("Allocated", givenMib, unit),
    ]);
  };
  const chart = (title: string, series: Series[]) =>
    series[0]?.values.some((it) => it !== null) && (
      <Card title={title} aside={`Each ${duration(use.interval_s)}, on ${plural(use.nodes, "node")}`}>
        <Chart times={times} series={series} height={120} />
      </Card>
    );
  return (
    <div class="charts">
      {chart("CPUs", [line("Busy", use.cpus), ...limit("Allocated", cpus)])}
      {memory("Memory", use.mem_mib, memMib)}
      {chart("GPU load, %", [line("Mean", use.gpu_percent), ...limit("Full", 100)])}
      {memory("GPU memory", use.gpu_mem_mib, 0)}
    </div>
  );
}
