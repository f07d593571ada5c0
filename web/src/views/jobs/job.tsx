// A job as lists show it.
import { date, EXTRA, linked, MINOR, number, text } from "../../parts/column";
import { count, duration, mebibytes, minutes, now } from "../../parts/format";
import { Badge } from "../../parts/layout";
import { gpusInTres, mibOf } from "../../parts/resources";
import { link } from "../../parts/route";
import type { Tone } from "../../parts/theme";

export interface Job {
  job_id: number;
  array_job_id: number;
  array_task_id: number | null;
  array_task_string: string;
  name: string;
  user_name: string;
  account: string;
  partition: string;
  job_state: string[];
  state_reason: string;
  nodes: string;
  cpus: number;
  node_count: number | null;
  tasks: number | null;
  tres_req_str: string;
  tres_alloc_str: string;
  tres_per_job: string;
  tres_per_node: string;
  tres_per_task: string;
  priority: number | null;
  start_time: number | null;
  end_time: number | null;
  time_limit: number | null;
}

export const JOB_FIELDS =
  "job_id,array_job_id,array_task_id,array_task_string,name,user_name,account,partition," +
  "job_state,state_reason,nodes,cpus,node_count,tasks,priority,start_time,end_time,time_limit," +
  "tres_req_str,tres_alloc_str,tres_per_job,tres_per_node,tres_per_task";

export const FAILURES = ["FAILED", "TIMEOUT", "NODE_FAIL", "OUT_OF_MEMORY", "BOOT_FAIL", "DEADLINE"];
export const ACTIVE = ["PENDING", "RUNNING", "SUSPENDED"];
export const END_OPTIONS: [string, string][] = [
  ["COMPLETED", "Completed"],
  [FAILURES.join("|"), "Failed"],
  ["CANCELLED", "Cancelled"],
];
const TONES: Record<string, Tone> = { RUNNING: "blue", PENDING: "amber", COMPLETED: "green", SUSPENDED: "violet" };

export const isIn = (job: Job, ...states: string[]) => job.job_state.some((state) => states.includes(state));

/** The waiting tasks of an array are one record, which has the id of the whole array. */
export const idOf = (job: Job) =>
  job.array_task_id === null ? `${job.job_id}` : `${job.array_job_id}_${job.array_task_id}`;
export const labelOf = (job: Job) => (job.array_task_string ? `${job.job_id}_[${job.array_task_string}]` : idOf(job));

/** The first two lists have GPUs only if AccountingStorageTRES names them. Otherwise the job's options tell. */
function gpusOf(job: Job) {
  const counts = [
    gpusInTres(job.tres_alloc_str),
    gpusInTres(job.tres_req_str),
    gpusInTres(job.tres_per_job),
    gpusInTres(job.tres_per_node) * (job.node_count ?? 1),
    gpusInTres(job.tres_per_task) * (job.tasks ?? 1),
  ];
  return counts.find(Boolean) ?? null;
}

function elapsedOf(job: Job) {
  if (isIn(job, "PENDING") || !job.start_time) return null;
  return Math.round(Math.min(now.peek(), job.end_time || Infinity) - job.start_time);
}

const memoryOf = (job: Job) => mibOf(/\bmem=([^,]+)/.exec(job.tres_req_str)?.[1] ?? "");

export function JobState({ states }: { states: string[] }) {
  const state = states.find((flag) => flag === "COMPLETING" || flag === "CONFIGURING") ?? states[0] ?? "";
  return <Badge tone={FAILURES.includes(state) ? "red" : (TONES[state] ?? "grey")} text={state} />;
}

export const COLUMNS = {
  id: linked<Job>("Job", labelOf, (job) => link(["jobs", idOf(job)]), { sort: "job_id", width: 6.5 }),
  name: text<Job>("Name", (job) => job.name, { sort: "name", isMain: true }),
  state: text<Job>("State", (job) => job.job_state.join("+"), {
    show: (job) => <JobState states={job.job_state} />,
    sort: "job_state",
    width: 7.75,
  }),
  user: text<Job>("User", (job) => job.user_name, { ...MINOR, sort: "user_name", width: 5 }),
  account: text<Job>("Account", (job) => job.account, { ...EXTRA, sort: "account", width: 5.5 }),
  partition: text<Job>("Partition", (job) => job.partition, { ...MINOR, sort: "partition", width: 5 }),
  cpus: number<Job>("CPUs", (job) => job.cpus, count, { ...MINOR, sort: "cpus", width: 4 }),
  gpus: number<Job>("GPUs", gpusOf, count, { ...MINOR, width: 3.5 }),
  memory: number<Job>("Memory", memoryOf, mebibytes, { ...MINOR, width: 5.25 }),
  priority: number<Job>("Priority", (job) => job.priority, String, { ...EXTRA, sort: "priority", width: 6.25 }),
  elapsed: number<Job>("Elapsed", elapsedOf, duration, { ...MINOR, width: 5 }),
  limit: number<Job>("Limit", (job) => job.time_limit, minutes, { ...MINOR, sort: "time_limit", width: 5 }),
  start: date<Job>("Start", (job) => job.start_time, { ...MINOR, sort: "start_time" }),
  where: text<Job>("Nodes or reason", (job) => (isIn(job, "PENDING") ? job.state_reason : job.nodes), MINOR),
};
