// Jobs that have ended. They come from the history, because the queue forgets them after MinJobAge.
import { type Paged, type Parameters, slurmdb } from "../../api/paths";
import { type Query, useQuery } from "../../api/query";
import { mayControlOthers, userName } from "../../api/session";
import { sum } from "../../parts/format";
import { PAST_FIELDS, type PastJob } from "../jobs/history";
import { ACTIVE, FAILURES } from "../jobs/job";

export const OWN_JOBS_MAX = 5;

export interface Ended {
  /** The user's newest jobs. */
  own: PastJob[];
  /** In the last day. */
  ownFailures: number;
  /** In the last hour. They are counted only for a user who manages the jobs of others. */
  allFailures: number;
  isLoaded: boolean;
  error: unknown;
}

type Answer = { jobs: PastJob[] } & Paged;

/** Asks nothing until `isDue`, so that the history does not delay the rest of the view. */
export function useEnded(isDue: boolean): Ended {
  const own = { users: userName(), sort: "-job_id", limit: OWN_JOBS_MAX };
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

function usePeriod(isWanted: boolean, start_time: string, more: Parameters) {
  const selection = { fields: PAST_FIELDS, filter: `state.current!=${ACTIVE.join("|")}`, count_by: "state.current" };
  return useQuery<Answer>(
    isWanted && slurmdb("jobs", { start_time, skip_steps: true, ...selection, ...more }),
    "history",
  );
}

function failuresIn({ data }: Query<Answer>) {
  return sum(data?.page.counts ?? [], ({ values: [states = ""], count }) =>
    states.split(",").some((it) => FAILURES.includes(it)) ? count : 0,
  );
}
