// The length of the queue over time, and why its jobs wait.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { Chart } from "../../parts/chart";
import { count } from "../../parts/format";
import { Empty, Loaded, Meter } from "../../parts/layout";
import { link } from "../../parts/route";
import type { QueueCounts } from "./counts";

interface Sample {
  time_s: number;
  running: number;
  pending: number;
}

export function QueueChart() {
  const chart = ({ samples }: { samples: Sample[] }) => {
    if (samples.length < 2) return <Empty>This controller has just started. It takes a sample each minute.</Empty>;
    const series = [
      { label: "Running", values: samples.map((it) => it.running) },
      { label: "Pending", values: samples.map((it) => it.pending) },
    ];
    return <Chart times={samples.map((it) => it.time_s)} series={series} isCount />;
  };
  return <Loaded query={useQuery<{ samples: Sample[] }>(muster("queue-history"), "seldom")}>{chart}</Loaded>;
}

export function Reasons({ counts: { pending, reasons } }: { counts: QueueCounts }) {
  if (!pending) return <Empty>No job waits.</Empty>;
  return (
    <div class="pairs">
      {reasons.map(({ reason, jobs }) => (
        <>
          <a href={link("jobs", { state: "PENDING", reason })}>{reason}</a>
          <Meter part={jobs} whole={pending} text={count(jobs)} tone="amber" />
        </>
      ))}
    </div>
  );
}
