// The jobs that a dialog will change.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { count, plural, sum } from "../../parts/format";
import { Failure } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { Table } from "../../parts/table";
import { COLUMNS, isIn, type Job, JOB_FIELDS } from "./job";

/** A link would change the view behind the dialog. */
const LISTED = [{ ...COLUMNS.id, show: undefined }, COLUMNS.name, COLUMNS.state, COLUMNS.user];

/** Each waiting task of an array counts. */
export const jobCount = (jobs: Job[]) => sum(jobs, (job) => taskCount(job.array_task_string) || 1);

export function Affected({ jobs }: { jobs: Job[] }) {
  const states = [...groupBy(jobs, (job) => job.job_state.slice(0, 1))];
  const users = new Set(jobs.map((job) => job.user_name));
  return (
    <>
      <p class={users.size > 1 ? "note amber" : "note grey"}>
        {plural(jobCount(jobs), "job")} of {users.size === 1 ? [...users] : plural(users.size, "user")}:{" "}
        {states.map(([state, all]) => `${count(jobCount(all))} ${state.toLowerCase()}`).join(", ")}.
      </p>
      <Table columns={LISTED} rows={jobs} empty="" />
    </>
  );
}

/** The tasks or components of `id` in the queue. Without `states`, all are affected. A single job needs no list. */
export function AffectedMembers({ id, states }: { id: string; states?: string[] }) {
  const { data, error } = useQuery<{ jobs: Job[] }>(slurm(["job", id], { fields: JOB_FIELDS }), "jobs");
  if (!data) return <Failure error={error} />;
  const affected = data.jobs.filter((job) => !states || isIn(job, ...states));
  return jobCount(data.jobs) > 1 && affected.length > 0 ? <Affected jobs={affected} /> : null;
}

/** "1-9:2,12%4" has six tasks. */
function taskCount(tasks: string) {
  const ranges = [...tasks.matchAll(/(?:^|,)(\d+)(?:-(\d+))?(?::(\d+))?/g)];
  return sum(ranges, ([, first = "", last = first, step = "1"]) => Math.floor((+last - +first) / +step) + 1);
}
