// The user's newest jobs, from the queue and the history together.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { userName } from "../../api/session";
import { Card } from "../../parts/layout";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { COLUMNS, type Job, JOB_FIELDS } from "../jobs/job";
import { OWN_JOBS_MAX } from "./ended";

const { id, name, state, gpus, cpus, start, where } = COLUMNS;
const WITH_GPUS = [id, name, state, gpus, cpus, start, where];
const WITHOUT_GPUS = WITH_GPUS.filter((column) => column !== gpus);

/** It is left out for a user without jobs. */
export function OwnJobs({ ended }: { ended: Job[] }) {
  const user = userName();
  const path = muster("jobs", { users: user, fields: JOB_FIELDS, sort: "-job_id", limit: OWN_JOBS_MAX });
  const queued = useQuery<{ jobs: Job[] }>(path, "jobs").data?.jobs ?? [];
  const newest = [...queued, ...ended].filter((job, at, all) => all.findIndex((it) => it.job_id === job.job_id) === at);
  const jobs = newest.sort((a, b) => b.job_id - a.job_id).slice(0, OWN_JOBS_MAX);
  if (!jobs.length) return null;
  const links = (
    <>
      <a href={link("jobs", { user })}>My queue</a>·<a href={link("history", { user, days: 7 })}>My history</a>
    </>
  );
  return (
    <Card title="My newest jobs" aside={links}>
      <Table columns={jobs.some((job) => job.gpus) ? WITH_GPUS : WITHOUT_GPUS} rows={jobs} empty="" />
    </Card>
  );
}
