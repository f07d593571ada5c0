// The length of the queue over time, and why its jobs wait.
import { useComputed } from "@preact/signals";
import { isLive } from "../../api/events";
import { Chart } from "../../parts/chart";
import { count, now } from "../../parts/format";
import { Empty, Meter } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link } from "../../parts/route";
import { type Census, countIn, inState, total } from "./census";

const SAMPLE_S = 2;
const SPAN_S_MAX = 3600;
const REASONS_MAX = 6;

/** The controllers keep no such history. A time without a sample is a gap in the chart. */
const samples = new Map<number, Record<"Running" | "Pending", number | null>>();

export function QueueChart({ census }: { census: Census }) {
  const end = useComputed(() => Math.floor(now.value / SAMPLE_S) * SAMPLE_S).value;
  if (isLive.value) samples.set(end, { Running: countIn(census, "RUNNING"), Pending: countIn(census, "PENDING") });
  for (const time of samples.keys()) if (time < end - SPAN_S_MAX) samples.delete(time);
  const start = Math.min(end - SAMPLE_S, ...samples.keys());
  const times = Array.from({ length: (end - start) / SAMPLE_S + 1 }, (_, at) => start + at * SAMPLE_S);
  const line = (label: "Running" | "Pending") => ({
    label,
    values: times.map((it) => samples.get(it)?.[label] ?? null),
  });
  return <Chart times={times} series={[line("Running"), line("Pending")]} />;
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
