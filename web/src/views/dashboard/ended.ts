// Jobs that have ended. They come from the history, because the queue forgets them after MinJobAge.
import { muster, type Paged, type Parameters } from "../../api/paths";
import { type Query, useQuery } from "../../api/query";
import { mayControlOthers, userName } from "../../api/session";
import { sum } from "../../parts/format";
import { FAILURES, type Job, JOB_FIELDS } from "../jobs/job";

export const OWN_JOBS_MAX = 5;

export interface Ended {
  /** The user's newest runs. */
  own: Job[];
  /** In the last day. */
  ownFailures: number;
  /** In the last hour. They are counted only for a user who manages the jobs of others. */
  allFailures: number;
  isLoaded: boolean;
  error: unknown;
}

type Answer = { jobs: Job[] } & Paged;

/** Asks nothing until `isDue`, so that the history does not delay the rest of the view. */
export function useEnded(isDue: boolean): Ended {
  const own = { users: userName(), sort: "-job_id,-submit_time", limit: OWN_JOBS_MAX };
  const day = usePeriod(isDue, "now-1days", own);
  const week = usePeriod(day.data?.page.total === 0, "now-7days", own);
  const hour = usePeriod(isDue && mayControlOthers(), "now-1hours", { limit: 0 });
  return {
    own: (week.data ?? day.data)?.jobs ?? [],
    ownFailures: failuresIn(day),
    allFailures: failuresIn(hour),
    isLoaded: Boolean(day.data && (hour.data || !mayControlOthers())),
    error: day.error ?? hour.error,
  };
}

function usePeriod(isWanted: boolean, since: string, more: Parameters) {
  const selection = { fields: JOB_FIELDS, filter: "is_active=false", count_by: "state" };
  return useQuery<Answer>(isWanted && muster("runs", { since, ...selection, ...more }), "history");
}

function failuresIn({ data }: Query<Answer>) {
  return sum(data?.page.counts ?? [], ({ values: [state = ""], count }) => (FAILURES.includes(state) ? count : 0));
}
