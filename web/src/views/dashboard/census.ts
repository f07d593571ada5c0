// How many jobs there are of each kind. This is the dashboard's only query over all jobs.
import { type Paged, slurm } from "../../api/paths";
import { type Query, useQuery } from "../../api/query";
import { sum } from "../../parts/format";

export type Census = { states: string[]; partitions: string[]; reason: string; count: number }[];

export function useCensus(): Query<Census> {
  const { data, ...query } = useQuery<Paged>(
    slurm("jobs", { count_by: "job_state,partition,state_reason", limit: 0 }),
    "jobs",
  );
  const census = data?.page.counts.map(({ values: [state = "", partition = "", reason = ""], count }) => ({
    states: state.split(","),
    partitions: partition.split(","),
    reason,
    count,
  }));
  return { ...query, data: census };
}

export const inState = (census: Census, ...states: string[]) =>
  census.filter((it) => it.states.some((state) => states.includes(state)));
export const total = (census: Census) => sum(census, (it) => it.count);
export const countIn = (census: Census | undefined, state: string) => (census ? total(inState(census, state)) : null);
