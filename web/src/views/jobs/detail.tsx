// One job, one task of an array, or a whole array.
import { ApiError } from "../../api/answer";
import { muster, type Paged, type Parameters, slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { isAdministrator, isOperator, userName } from "../../api/session";
import { count, duration, minutes, now, time } from "../../parts/format";
import { Card, Facts, Heading, Loaded } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { link } from "../../parts/route";
import { JobActions } from "./actions";
import { PastJobDetail } from "./history";
import { ACTIVE, BRIEF_COLUMNS, isIn, type Job, JOB_FIELDS, JobState } from "./job";
import { JobUsage } from "./usage";

/** The texts that are shown as they are, by their field. */
const TEXTS = {
  name: "Name",
  user_name: "User",
  account: "Account",
  partition: "Partition",
  qos: "QOS",
  nodes: "Nodes",
  scheduled_nodes: "Planned nodes",
  tres_req_str: "Requested",
  tres_alloc_str: "Allocated",
  features: "Constraints",
  dependency: "Dependency",
  licenses: "Licenses",
  resv_name: "Reservation",
  comment: "Comment",
  admin_comment: "Administrator's comment",
  failed_node: "Failed node",
  command: "Command",
  current_working_directory: "Directory",
  stdout_expanded: "Output",
  stderr_expanded: "Error output",
  submit_line: "Submit line",
};

interface FullJob extends Job, Record<keyof typeof TEXTS, string> {
  hold: boolean;
  het_job_id: number;
  submit_time: number;
  restart_cnt: number;
  exit_code: { return_code: number | null; signal: { name: string } };
}

interface Explanation {
  causes: string[];
  jobs_ahead: number;
  start_ms: number | null;
  start_is_planned: boolean;
  would_start_now_with: string[];
}

export function JobDetail({ name: id }: { name: string }) {
  const query = useQuery<{ jobs: FullJob[] } & Paged>(
    slurm(["job", id], { sort: "job_id", limit: 1, count_by: "job_state" }),
    "jobs",
  );
  if (query.error instanceof ApiError && query.error.status === 404) return <PastJobDetail id={id} />;
  return <Loaded query={query}>{({ jobs: [job], page }) => job && <QueuedJob id={id} job={job} page={page} />}</Loaded>;
}

function QueuedJob({ id, job, page }: { id: string; job: FullJob } & Paged) {
  const isArray = id === `${job.array_job_id}`;
  const states = page.counts.flatMap(({ values }) => values.join().split(","));
  const object = `${isArray ? "whole array" : "job"} ${id}`;
  const isLive = isIn(job, ...ACTIVE) && (isAdministrator() || job.user_name === userName());
  const parent = job.array_job_id || job.het_job_id;
  return (
    <>
      <Heading title={`${isArray ? "Array" : "Job"} ${id}`} state={!isArray && <JobState states={job.job_state} />}>
        {(isOperator() || job.user_name === userName()) && <JobActions {...{ id, object, states }} isHeld={job.hold} />}
      </Heading>
      {isIn(job, "PENDING") ? (
        <Why key={job.state_reason} id={id} reason={job.state_reason} />
      ) : (
        !isArray && <JobUsage key={job.job_state[0]} id={id} isLive={isLive} />
      )}
      {!isArray && !isIn(job, "PENDING") && wasInterrupted(job) && <Interruptions id={id} />}
      <Card title="Details">
        <Facts of={factsOf(job)} />
      </Card>
      {parent > 0 && <Members id={parent} title={job.array_job_id ? "Tasks of the array" : "Components"} />}
    </>
  );
}

function factsOf(job: FullJob) {
  const { return_code, signal } = job.exit_code;
  const isOver = !isIn(job, ...ACTIVE);
  return {
    ...Object.fromEntries(Object.entries(TEXTS).map(([field, title]) => [title, job[field as keyof typeof TEXTS]])),
    Priority: count(job.priority),
    "Time limit": minutes(job.time_limit),
    Submitted: time(job.submit_time),
    Started: !isIn(job, "PENDING") && time(job.start_time),
    Ended: isOver && time(job.end_time),
    "Exit code": isOver && (signal.name ? `signal ${signal.name}` : count(return_code)),
    Restarts: job.restart_cnt,
  };
}

function Why({ id, reason }: { id: string; reason: string }) {
  const query = useQuery<Explanation>(muster(["job", id, "why"]), "often");
  const start = (unixS: number) => `${time(unixS)}, in ${duration(unixS - now.peek())}`;
  return (
    <Card title="Why it waits" aside={reason}>
      <Loaded query={query}>
        {(why) => (
          <>
            {why.causes.map((cause) => (
              <p class="note amber">{cause}</p>
            ))}
            <Facts
              of={{
                [why.start_is_planned ? "Planned start" : "Expected start"]: why.start_ms
                  ? start(why.start_ms / 1000)
                  : "Not known",
                "Jobs ahead": why.jobs_ahead,
                "Would start now with": why.would_start_now_with.join(" or "),
              }}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}

const wasInterrupted = (job: FullJob) => job.restart_cnt > 0 || isIn(job, "NODE_FAIL", "FAILED");

function Interruptions({ id }: { id: string }) {
  const causes = useQuery<Explanation>(muster(["job", id, "why"]), "jobs").data?.causes ?? [];
  if (!causes.length) return null;
  return (
    <Card title="What happened">
      {causes.map((cause) => (
        <p class="note amber">{cause}</p>
      ))}
    </Card>
  );
}

function Members({ id, title }: { id: number; title: string }) {
  const counts = useQuery<Paged>(slurm("jobs/state", { job_id: id, count_by: "state", limit: 0 }), "jobs").data?.page
    .counts;
  const path = (page: Parameters) => slurm(["job", id], { fields: JOB_FIELDS, ...page });
  return (
    <Card title={title} aside={<a href={link(["jobs", id])}>All of {id}</a>}>
      <div class="row legend">
        {counts?.map((it) => (
          <span>
            <JobState states={it.values.join().split(",")} /> <b>{count(it.count)}</b>
          </span>
        ))}
      </div>
      <PagedTable path={path} columns={BRIEF_COLUMNS} defaultOrder="job_id" empty="They have left the queue." />
    </Card>
  );
}
