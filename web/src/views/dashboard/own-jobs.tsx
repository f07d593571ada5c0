// The user's newest jobs, from the queue and the history together.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { userName } from "../../api/session";
import type { Column } from "../../parts/column";
import { Card } from "../../parts/layout";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { PAST_COLUMNS, type PastJob } from "../jobs/history";
import { COLUMNS, type Job, JOB_FIELDS } from "../jobs/job";
import { OWN_JOBS_MAX } from "./ended";

const KEYS = ["id", "name", "state", "gpus", "cpus", "start", "where"] as const;

function ownColumn(key: (typeof KEYS)[number]): Column<Job | PastJob> {
  const [queued, past] = [COLUMNS[key], PAST_COLUMNS[key]];
  return {
    ...queued,
    value: undefined,
    show: (job) => ("job_state" in job ? (queued.show ?? queued.value)?.(job) : (past.show ?? past.value)?.(job)),
  };
}

const WITH_GPUS = KEYS.map(ownColumn);
const WITHOUT_GPUS = KEYS.filter((key) => key !== "gpus").map(ownColumn);
const gpusOf = (job: Job | PastJob) =>
  "job_state" in job ? COLUMNS.gpus.value?.(job) : PAST_COLUMNS.gpus.value?.(job);

/** It is left out for a user without jobs. */
export function OwnJobs({ ended }: { ended: PastJob[] }) {
  const user = userName();
  const path = slurm("jobs", { filter: `user_name=${user}`, fields: JOB_FIELDS, sort: "-job_id", limit: OWN_JOBS_MAX });
  const queued = useQuery<{ jobs: Job[] }>(path, "jobs").data?.jobs ?? [];
  const gone = ended.filter((job) => !queued.some((it) => it.job_id === job.job_id));
  const jobs = [...queued, ...gone].sort((a, b) => b.job_id - a.job_id).slice(0, OWN_JOBS_MAX);
  if (!jobs.length) return null;
  const links = (
    <>
      <a href={link("jobs", { user })}>My queue</a>·<a href={link("history", { user, days: 7 })}>My history</a>
    </>
  );
  return (
    <Card title="My newest jobs" aside={links}>
      <Table columns={jobs.some(gpusOf) ? WITH_GPUS : WITHOUT_GPUS} rows={jobs} empty="" />
    </Card>
  );
}
