// Chooses several jobs of a list, and cancels them together.
import { signal } from "@preact/signals";
import { useLayoutEffect } from "preact/hooks";
import { messageOf } from "../../api/answer";
import { request } from "../../api/connection";
import { mayControl } from "../../api/session";
import { Action, toast } from "../../parts/action";
import type { Column } from "../../parts/column";
import { plural } from "../../parts/format";
import { parameter } from "../../parts/route";
import { cancel, type Refusal } from "./actions";
import { Affected, jobCount } from "./affected";
import { ACTIVE, isWaiting, type Job } from "./job";

/** The cluster commits one cancel after the other, and a request must end within the page's time-out. */
const REQUEST_JOBS_MAX = 100;
/** ESLURM_INVALID_JOB_ID and ESLURM_ALREADY_DONE: the job has ended since it was selected. */
const ENDED_CODES = [2017, 2021];

/** By `job_id`. */
const selected = signal(new Map<number, Job>());
const clear = () => void (selected.value = new Map());
const isSelectable = (job: Job) => job.is_active && mayControl(job.user, job.account);

/** The cluster cancels neither the first component of a heterogeneous job alone, nor one that waits. */
const takesAllComponents = (job: Job) => job.id.endsWith("+0") || (job.id.includes("+") && isWaiting(job));
/** The id of waiting tasks ends with their throttle, which no command takes. */
const targetOf = (job: Job) => job.id.replace(takesAllComponents(job) ? /\+.*/ : /%\d+/, "");

/** A search for one task finds the row of all tasks that wait. It selects only that task. */
function asSearched(job: Job): Job {
  const [task, array] = /^(\d+_)\d+$/.exec(parameter("search").trim()) ?? [];
  return task && job.id.startsWith(`${array}[`) ? { ...job, id: task, jobs: 1 } : job;
}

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
    else next.set(job.job_id, asSearched(job));
    selected.value = next;
  };
  return (
    <input
      type="checkbox"
      aria-label={`Select job ${job.id.replace(/%\d+/, "")}`}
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
  const wholeJobs = new Set(jobs.filter(takesAllComponents).map(targetOf));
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
            {wholeJobs.size > 0 && (
              <p class="note amber">
                These heterogeneous jobs end with all their components: {[...wholeJobs].join(", ")}
              </p>
            )}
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
  selected.value = new Map(jobs.map((job) => [job.job_id, asSearched(job)]));
}

/** Waiting jobs come first, so that they do not start in place of the running ones. A refusal stops no other job. */
async function cancelAll(jobs: Job[], states?: string[]) {
  const rank = (job: Job) => (isWaiting(job) ? 0 : 1);
  const all = new Set([...jobs].sort((a, b) => rank(a) - rank(b) || a.job_id - b.job_id).map(targetOf));
  const ids = [...all].filter((id) => !id.includes("+") || !all.has(id.replace(/\+.*/, "")));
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
