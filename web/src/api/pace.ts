// How long a query pauses before it asks again.
import { muster, type Paged } from "./paths";
import { may } from "./session";

type Sized = Partial<Paged & { records: number }>;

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
  return Math.max(PAUSE_MS_MIN, Math.min(PAUSE_MS_MAX, 2 * tookMs), budgetMs(path, answer as Sized));
}

/** The history reads all jobs of a period, whatever the limit. A view that stays open gives it 2% of the time. */
export function historyPauseMs(tookMs: number) {
  return Math.max(HISTORY_PAUSE_MS_MIN, Math.min(HISTORY_PAUSE_MS_MAX, 50 * tookMs));
}

/** The budget pays for all jobs, whatever the filter, unless that names a user or a job. */
function budgetMs(path: string, answer?: Sized) {
  const isOfQueue = ["jobs", "queue"].some((list) => path.startsWith(`${muster(list)}?`));
  if (may("manage_cluster") || !isOfQueue || /[?&](users|job_id)=/.test(path)) return 0;
  jobCount = answer?.records ?? Math.max(jobCount, answer?.page?.total ?? 0);
  return jobCount / ROWS_PER_MS;
}
