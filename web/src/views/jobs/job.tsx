// A job as lists show it. The queue and the history have the same rows.
import { date, EXTRA, linked, MINOR, number, text } from "../../parts/column";
import { count, duration, mebibytes, minutes } from "../../parts/format";
import { Badge } from "../../parts/layout";
import { jobHref } from "../../parts/links";
import { parameter } from "../../parts/route";
import type { Tone } from "../../parts/theme";

export interface Job {
  job_id: number;
  id: string;
  /** The waiting tasks of an array have one row. */
  jobs: number;
  name: string;
  user: string;
  account: string;
  partitions: string[];
  state: string;
  is_active: boolean;
  /** Empty unless it waits. */
  reason: string;
  nodes: string;
  cpus: number;
  gpus: number;
  mem_mib: number;
  priority: number;
  elapsed_s: number | null;
  time_limit: number | null;
  start_time: number | null;
  end_time: number | null;
}

export const JOB_FIELDS =
  "job_id,id,jobs,name,user,account,partitions,state,is_active,reason,nodes," +
  "cpus,gpus,mem_mib,priority,elapsed_s,time_limit,start_time,end_time";

export const FAILURES = ["FAILED", "TIMEOUT", "NODE_FAIL", "OUT_OF_MEMORY", "BOOT_FAIL", "DEADLINE"];
export const ACTIVE = ["PENDING", "RUNNING", "SUSPENDED"];
export const STATE_OPTIONS: [string, string][] = [
  ["", "Any state"],
  ["RUNNING", "Running"],
  ["PENDING", "Pending"],
  ["SUSPENDED", "Suspended"],
  ["COMPLETED", "Completed"],
  [FAILURES.join("|"), "Failed"],
  ["CANCELLED", "Cancelled"],
];
const TONES: Record<string, Tone> = { RUNNING: "blue", PENDING: "amber", COMPLETED: "green", SUSPENDED: "violet" };

export const isWaiting = (job: Job) => job.reason !== "";

/** The filters of the URL that both lists have, as the API takes them. */
export const jobFilters = () => ({
  search: parameter("search"),
  users: parameter("user"),
  accounts: parameter("account"),
  partitions: parameter("partition"),
  qos: parameter("qos"),
  nodes: parameter("node"),
});

export function JobState({ state }: { state: string }) {
  return <Badge tone={FAILURES.includes(state) ? "red" : (TONES[state] ?? "grey")} text={state} />;
}

const sorted = (sort: string, width: number) => ({ ...MINOR, sort, width });

export const COLUMNS = {
  id: linked<Job>(
    "Job",
    (job) => job.id,
    (job) => jobHref(job.id),
    { sort: "job_id", width: 9.5 },
  ),
  name: text<Job>("Name", (job) => job.name, { sort: "name", isMain: true }),
  state: text<Job>("State", (job) => job.state, {
    show: (job) => <JobState state={job.state} />,
    sort: "state",
    width: 7,
  }),
  user: text<Job>("User", (job) => job.user, sorted("user", 5)),
  account: text<Job>("Account", (job) => job.account, { ...EXTRA, sort: "account", width: 5.5 }),
  partition: text<Job>("Partition", (job) => job.partitions.join(), sorted("partitions", 5)),
  cpus: number<Job>("CPUs", (job) => job.cpus, count, sorted("cpus", 3.5)),
  gpus: number<Job>("GPUs", (job) => job.gpus || null, count, sorted("gpus", 3.25)),
  memory: number<Job>("Memory", (job) => job.mem_mib || null, mebibytes, sorted("mem_mib", 5)),
  priority: number<Job>("Priority", (job) => job.priority, String, { ...EXTRA, sort: "priority", width: 6.25 }),
  elapsed: number<Job>("Elapsed", (job) => job.elapsed_s, duration, sorted("elapsed_s", 4.75)),
  limit: number<Job>("Limit", (job) => job.time_limit, minutes, sorted("time_limit", 5.25)),
  start: date<Job>("Start", (job) => job.start_time, { ...MINOR, sort: "start_time" }),
  where: text<Job>("Nodes or reason", (job) => job.reason || job.nodes, MINOR),
};
