// Jobs as accounting has them, also after they have left the queue.
import { useMemo } from "preact/hooks";
import { type Parameters, slurmdb } from "../../api/paths";
import { type Column, date, EXTRA, linked, MINOR, number, text } from "../../parts/column";
import { filtersOf, Search, Select } from "../../parts/filters";
import { count, duration, now } from "../../parts/format";
import { Card, Heading } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { link, parameter } from "../../parts/route";
import { END_OPTIONS, JobState } from "./job";
import { OwnerTabs, searched } from "./list";

interface PastJob {
  job_id: number;
  array: { job_id: number; task_id: number | null };
  name: string;
  user: string;
  account: string;
  partition: string;
  nodes: string;
  state: { current: string[] };
  time: { start: number; end: number; elapsed: number };
  tres: { allocated: { type: string; name: string; count: number }[] };
}

const fields =
  "job_id,array,name,user,account,partition,nodes,state.current,time.start,time.end,time.elapsed,tres.allocated";
const allocated = (tres: string) => (job: PastJob) =>
  job.tres.allocated.find((it) => (it.name || it.type) === tres)?.count ?? null;
const idOf = ({ job_id, array }: PastJob) =>
  array.task_id === null ? `${job_id}` : `${array.job_id}_${array.task_id}`;

const COLUMNS: Column<PastJob>[] = [
  linked("Job", idOf, (job) => link(["jobs", idOf(job)]), { sort: "job_id", width: 6.5 }),
  text("Name", (job) => job.name, { sort: "name" }),
  text("State", (job) => job.state.current[0], { show: (job) => <JobState states={job.state.current} />, width: 7.75 }),
  text("User", (job) => job.user, { ...MINOR, sort: "user", width: 6 }),
  text("Account", (job) => job.account, { ...MINOR, sort: "account", width: 7 }),
  text("Partition", (job) => job.partition, { ...MINOR, sort: "partition", width: 6 }),
  date("Start", (job) => job.time.start, { ...EXTRA, sort: "time.start" }),
  date("End", (job) => job.time.end, { ...MINOR, sort: "time.end" }),
  number("Elapsed", (job) => job.time.elapsed, duration, { ...MINOR, sort: "time.elapsed", width: 6 }),
  text("Nodes", (job) => job.nodes, { ...MINOR, width: 8 }),
  number("CPUs", allocated("cpu"), count, { ...MINOR, width: 4 }),
  number("GPUs", allocated("gpu"), count, { ...MINOR, width: 4 }),
];

export function History() {
  const days = Number(parameter("days")) || 1;
  const start_time = useMemo(() => Math.floor(now.peek() - days * 86400), [days]);
  const { id, filter: byName } = searched();
  const filter = [...filtersOf({ state: "state.current=", account: "account=" }), ...byName];
  const users = parameter("user");
  const path = (page: Parameters) =>
    id
      ? slurmdb(["job", id], { fields, filter, ...page })
      : slurmdb("jobs", { start_time, users, skip_steps: true, fields, filter, ...page });
  return (
    <>
      <Heading title="History">
        <OwnerTabs />
      </Heading>
      <div class="row filters">
        <Search name="search" label="Name or id" />
        <Select name="state" label="State" options={[["", "Any state"], ...END_OPTIONS]} />
        <Search name="user" label="User" />
        <Search name="account" label="Account" />
        <Select
          name="days"
          label="Period"
          options={[
            ["", "Last 24 hours"],
            ["7", "Last 7 days"],
            ["30", "Last 30 days"],
          ]}
        />
      </div>
      <Card>
        <PagedTable
          path={path}
          columns={COLUMNS}
          defaultOrder="-job_id"
          refresh="seldom"
          empty="No job matches in this period."
        />
      </Card>
    </>
  );
}
