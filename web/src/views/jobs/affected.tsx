// The jobs that a dialog will change.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { count, plural, sum } from "../../parts/format";
import { Failure } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { Table } from "../../parts/table";
import { COLUMNS, type Job, JOB_FIELDS } from "./job";

/** A link would change the view behind the dialog. */
const LISTED = [{ ...COLUMNS.id, show: undefined }, COLUMNS.name, COLUMNS.state, COLUMNS.user];

/** Each waiting task of an array counts. */
export const jobCount = (jobs: Job[]) => sum(jobs, (job) => job.jobs);

export function Affected({ jobs }: { jobs: Job[] }) {
  const states = [...groupBy(jobs, (job) => [job.state])];
  const users = new Set(jobs.map((job) => job.user));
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

/** The tasks or components of `id` in the queue. Without `only`, all are affected. A single job needs no list. */
export function AffectedMembers({ id, only }: { id: string; only?: (job: Job) => boolean }) {
  const { data, error } = useQuery<{ jobs: Job[] }>(muster("jobs", { job_id: id, fields: JOB_FIELDS }), "jobs");
  if (!data) return <Failure error={error} />;
  const affected = only ? data.jobs.filter(only) : data.jobs;
  return jobCount(data.jobs) > 1 && affected.length > 0 ? <Affected jobs={affected} /> : null;
}
