// How many jobs run and wait. This is the dashboard's only query over all jobs.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";

interface Counts {
  running: number;
  pending: number;
}

/** Each task of an array counts. */
export interface QueueCounts extends Counts {
  partitions: ({ name: string } & Counts)[];
  /** The most frequent comes first. */
  reasons: { reason: string; jobs: number; stuck_jobs: number }[];
}

/** There are fewer reasons than this. A query without a limit takes the request budget of the whole queue. */
const REASONS_MAX = 500;

export const useQueueCounts = () => useQuery<QueueCounts>(muster("queue", { limit: REASONS_MAX }), "jobs");
