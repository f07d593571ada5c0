// The length of the queue over time, and why its jobs wait.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { Chart } from "../../parts/chart";
import { count } from "../../parts/format";
import { Empty, Loaded, Meter } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link } from "../../parts/route";
import { type Census, inState, total } from "./census";

interface Sample {
  time_s: number;
  running: number;
  pending: number;
}

const REASONS_MAX = 6;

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

export function Reasons({ census }: { census: Census }) {
  const pending = inState(census, "PENDING");
  if (!pending.length) return <Empty>No job waits.</Empty>;
  const reasons = [...groupBy(pending, (it) => [it.reason])].map(([reason, all]) => ({ reason, jobs: total(all) }));
  reasons.sort((a, b) => b.jobs - a.jobs);
  return (
    <div class="pairs">
      {reasons.slice(0, REASONS_MAX).map(({ reason, jobs }) => (
        <>
          <a href={link("jobs", { state: "PENDING", reason })}>{reason}</a>
          <Meter part={jobs} whole={total(pending)} text={count(jobs)} tone="amber" />
        </>
      ))}
    </div>
  );
}
