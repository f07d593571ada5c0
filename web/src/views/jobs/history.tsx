// Every run and job that accounting has, also after it has left the queue.
import { muster, type Parameters } from "../../api/paths";
import { date, EXTRA, MINOR } from "../../parts/column";
import { filtersOf, Search, Select } from "../../parts/filters";
import { Card, Heading } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { chosenPeriod, PeriodChoice } from "../../parts/period";
import { link, parameter, route } from "../../parts/route";
import { COLUMNS, type Job, JOB_FIELDS, jobFilters, STATE_OPTIONS } from "./job";
import { OwnerTabs } from "./list";

const { id, name, state, user, account, partition, start, elapsed, where, cpus, gpus } = COLUMNS;
const end = date<Job>("End", (job) => job.end_time, { ...MINOR, sort: "end_time" });
const PAST_COLUMNS = [
  id,
  name,
  state,
  user,
  { ...account, isExtra: false, ...MINOR },
  partition,
  { ...start, ...EXTRA },
  end,
  elapsed,
  { ...where, width: 7 },
  cpus,
  gpus,
];
const STATES: [string, string][] = [
  ...STATE_OPTIONS,
  ["NODE_FAIL", "Node failure"],
  ["PREEMPTED|REQUEUED", "Preempted or requeued"],
];
const RECENT: [string, string][] = [
  ["hour", "Last hour"],
  ["", "Last 24 hours"],
  ["7", "Last 7 days"],
  ["30", "Last 30 days"],
];

function period() {
  const days = parameter("days") || "1";
  if (days === "hour") return { since: "now-1hours" };
  if (/^\d+$/.test(days)) return { since: `now-${days}days` };
  const { since, until } = chosenPeriod(1);
  return { since, until };
}

export function History() {
  const faults = filtersOf({ fault: "fault=", fault_node: "fault_node=" });
  const filter = [...filtersOf({ state: "state=" }), ...faults];
  const path = (page: Parameters) =>
    muster("runs", { ...period(), ...jobFilters(), fields: JOB_FIELDS, filter, ...page });
  return (
    <>
      <Heading title="History">
        <OwnerTabs />
      </Heading>
      <div class="row filters">
        <Search name="search" label="Name or id" />
        <Select name="state" label="State" options={STATES} />
        {["User", "Account", "Partition", "QOS", "Node"].map((label) => (
          <Search name={label.toLowerCase()} label={label} />
        ))}
        <PeriodChoice defaultDays={1} recent={RECENT} />
      </div>
      {faults.length > 0 && (
        <p class="note grey">
          Only the runs of one row of Failures.{" "}
          <a href={link("history", { ...route.value.parameters, fault: "", fault_node: "" })}>Show all runs</a>
        </p>
      )}
      <Card>
        <PagedTable
          path={path}
          columns={PAST_COLUMNS}
          defaultOrder="-job_id"
          refresh="seldom"
          empty="No job matches in this period."
          command="sacct --allusers --allocations --duplicates --parsable2 --starttime=DATE"
        />
      </Card>
    </>
  );
}
