// Chooses several jobs of a list, and cancels them together.
import { signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import { messageOf } from "../../api/answer";
import { request } from "../../api/connection";
import { mayControl } from "../../api/session";
import { Action, toast } from "../../parts/action";
import type { Column } from "../../parts/column";
import { plural } from "../../parts/format";
import { cancel, type Refusal } from "./actions";
import { Affected, jobCount } from "./affected";
import { ACTIVE, idOf, isIn, type Job } from "./job";

/** The cluster commits one cancel after the other, and a request must end within the page's time-out. */
const REQUEST_JOBS_MAX = 100;
/** ESLURM_INVALID_JOB_ID and ESLURM_ALREADY_DONE: the job has ended since it was selected. */
const ENDED_CODES = [2017, 2021];

/** By `job_id`. */
const selected = signal(new Map<number, Job>());
const clear = () => void (selected.value = new Map());
const isSelectable = (job: Job) => isIn(job, ...ACTIVE) && mayControl(job.user_name, job.account);

/** The record of an array's waiting tasks has the id of the whole array, whose running tasks are not meant. */
const targetOf = (job: Job) =>
  job.array_task_string ? `${job.array_job_id}_[${job.array_task_string.replace(/%.*/, "")}]` : idOf(job);

export const SELECT_COLUMN: Column<Job> = {
  title: "Select",
  header: <span aria-label="Select" />,
  width: 2.5,
  show: (job) => isSelectable(job) && <Box job={job} />,
};

function Box({ job }: { job: Job }) {
  const toggle = () => {
    const next = new Map(selected.value);
    if (next.has(job.job_id)) next.delete(job.job_id);
    else next.set(job.job_id, job);
    selected.value = next;
  };
  return (
    <input
      type="checkbox"
      aria-label={`Select job ${targetOf(job)}`}
      checked={selected.value.has(job.job_id)}
      onChange={toggle}
    />
  );
}

/** `path` lists all jobs of the filters, and `state` is one of these filters. The selection ends when they change. */
export function Selection({ path, state }: { path: string; state: string }) {
  useLayoutEffect(() => clear, [path]);
  const jobs = [...selected.value.values()];
  const object = plural(jobCount(jobs), "job");
  const states = ACTIVE.includes(state) ? [state] : undefined;
  return (
    <>
      <button onClick={() => void selectAll(path).catch((error) => (toast.value = messageOf(error)))}>
        Select all
      </button>
      {jobs.length > 0 && (
        <>
          <button onClick={clear}>Select none</button>
          <Action
            verb="Cancel"
            object={object}
            label={`Cancel ${object}`}
            run={() => cancelAll(jobs, states)}
            isDangerous
          >
            Their processes end, and they leave the queue.{" "}
            {states && `A job that is no longer ${state.toLowerCase()} is not cancelled.`}
            <Affected jobs={jobs} />
          </Action>
        </>
      )}
    </>
  );
}

async function selectAll(path: string) {
  const before = selected.peek();
  const jobs = (await request<{ jobs: Job[] }>("GET", path)).jobs.filter(isSelectable);
  // The user has changed the filters or the selection meanwhile.
  if (selected.peek() !== before) return;
  if (!jobs.length) throw new Error("This list has no job that you can cancel.");
  selected.value = new Map(jobs.map((job) => [job.job_id, job]));
}

/** Waiting jobs come first, so that they do not start in place of the running ones. A refusal stops no other job. */
async function cancelAll(jobs: Job[], states?: string[]) {
  const rank = (job: Job) => (isIn(job, "PENDING") ? 0 : 1);
  const ids = [...jobs].sort((a, b) => rank(a) - rank(b) || a.job_id - b.job_id).map(targetOf);
  const refusals: Refusal[] = [];
  for (let at = 0; at < ids.length; at += REQUEST_JOBS_MAX) {
    const status = await cancel(ids.slice(at, at + REQUEST_JOBS_MAX), states);
    refusals.push(...status.filter((it) => !ENDED_CODES.includes(it.error.code)));
  }
  const [first] = refusals;
  if (first)
    throw new Error(`Not cancelled: ${plural(refusals.length, "job")}. Job ${first.step_id}: ${first.error.message}`);
  clear();
}
