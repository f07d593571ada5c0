// Jobs as accounting has them, also after they have left the queue.
import { useMemo } from "preact/hooks";
import { type Parameters, slurmdb } from "../../api/paths";
import { date, EXTRA, linked, MINOR, number, text } from "../../parts/column";
import { filtersOf, Search, Select } from "../../parts/filters";
import { count, duration, now } from "../../parts/format";
import { Card, Heading } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { link, parameter } from "../../parts/route";
import { useAccountFilter } from "./account-filter";
import { END_OPTIONS, JobState } from "./job";
import { OwnerTabs, searched } from "./list";

export interface PastJob {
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

export const PAST_FIELDS =
  "job_id,array,name,user,account,partition,nodes,state.current,time.start,time.end,time.elapsed,tres.allocated";
const allocated = (tres: string) => (job: PastJob) =>
  job.tres.allocated.find((it) => (it.name || it.type) === tres)?.count ?? null;
const idOf = ({ job_id, array }: PastJob) =>
  array.task_id === null ? `${job_id}` : `${array.job_id}_${array.task_id}`;

export const PAST_COLUMNS = {
  id: linked<PastJob>("Job", idOf, (job) => link(["jobs", idOf(job)]), { sort: "job_id", width: 6.5 }),
  name: text<PastJob>("Name", (job) => job.name, { sort: "name", isMain: true }),
  state: text<PastJob>("State", (job) => job.state.current[0], {
    show: (job) => <JobState states={job.state.current} />,
    width: 7.75,
  }),
  user: text<PastJob>("User", (job) => job.user, { ...MINOR, sort: "user", width: 6 }),
  account: text<PastJob>("Account", (job) => job.account, { ...MINOR, sort: "account", width: 7 }),
  partition: text<PastJob>("Partition", (job) => job.partition, { ...MINOR, sort: "partition", width: 6 }),
  start: date<PastJob>("Start", (job) => job.time.start, { ...EXTRA, sort: "time.start" }),
  end: date<PastJob>("End", (job) => job.time.end, { ...MINOR, sort: "time.end" }),
  elapsed: number<PastJob>("Elapsed", (job) => job.time.elapsed, duration, {
    ...MINOR,
    sort: "time.elapsed",
    width: 6,
  }),
  where: text<PastJob>("Nodes", (job) => job.nodes, { ...MINOR, width: 8 }),
  cpus: number<PastJob>("CPUs", allocated("cpu"), count, { ...MINOR, width: 4 }),
  gpus: number<PastJob>("GPUs", allocated("gpu"), count, { ...MINOR, width: 4 }),
};
const COLUMNS = Object.values(PAST_COLUMNS);

export function History() {
  const days = parameter("days") === "hour" ? 1 / 24 : Number(parameter("days")) || 1;
  const start_time = useMemo(() => Math.floor(now.peek() - days * 86400), [days]);
  const { id, filter: byName } = searched();
  const byAccount = useAccountFilter();
  const filter = [
    ...filtersOf({ state: "state.current=", partition: "partition=", qos: "qos=" }),
    ...byAccount.filter,
    ...byName,
  ];
  const users = parameter("user");
  const path = (page: Parameters) =>
    id
      ? slurmdb(["job", id], { fields: PAST_FIELDS, filter, ...page })
      : slurmdb("jobs", {
          start_time,
          users,
          node: parameter("node"),
          skip_steps: true,
          fields: PAST_FIELDS,
          filter,
          ...page,
        });
  return (
    <>
      <Heading title="History">
        <OwnerTabs />
      </Heading>
      <div class="row filters">
        <Search name="search" label="Name or id" />
        <Select name="state" label="State" options={[["", "Any state"], ...END_OPTIONS]} />
        {["User", "Account", "Partition", "QOS", "Node"].map((label) => (
          <Search name={label.toLowerCase()} label={label} />
        ))}
        <Select
          name="days"
          label="Period"
          options={[
            ["hour", "Last hour"],
            ["", "Last 24 hours"],
            ["7", "Last 7 days"],
            ["30", "Last 30 days"],
          ]}
        />
        {byAccount.remark}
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
