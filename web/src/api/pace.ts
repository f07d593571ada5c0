// How long a query pauses before it asks again.
import { type Paged, slurm } from "./paths";
import { may } from "./session";

const PAUSE_MS_MIN = 250;
const PAUSE_MS_MAX = 5_000;
/** Half of a user's default request budget, for queries with a limit. The other half stays for the user's commands. */
const ROWS_PER_MS = 500;

const HISTORY_PAUSE_MS_MIN = 3_000;
const HISTORY_PAUSE_MS_MAX = 300_000;

/** The length of the queue, as far as answers have shown it. */
let jobCount = 0;

/** An expensive query gets at most a third of the time. */
export function pauseMs(path: string, answer: unknown, tookMs: number) {
  return Math.max(PAUSE_MS_MIN, Math.min(PAUSE_MS_MAX, 2 * tookMs), budgetMs(path, answer as Partial<Paged>));
}

/** The history reads all jobs of a period, whatever the limit. A view that stays open gives it 2% of the time. */
export function historyPauseMs(tookMs: number) {
  return Math.max(HISTORY_PAUSE_MS_MIN, Math.min(HISTORY_PAUSE_MS_MAX, 50 * tookMs));
}

/** The budget pays for all jobs, whatever the filter, unless that names a user. */
function budgetMs(path: string, answer?: Partial<Paged>) {
  if (may("manage_cluster") || !path.startsWith(`${slurm("jobs")}?`) || path.includes("filter=user_name")) return 0;
  const total = answer?.page?.total ?? jobCount;
  jobCount = path.includes("filter=") ? Math.max(jobCount, total) : total;
  return jobCount / ROWS_PER_MS;
}
