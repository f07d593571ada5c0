// The live list of jobs.
import { type Parameters, slurm } from "../../api/paths";
import { userName } from "../../api/session";
import { EXTRA } from "../../parts/column";
import { filtersOf, Search, Select, Tabs } from "../../parts/filters";
import { Card, Heading } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { link, parameter, route } from "../../parts/route";
import { useAccountFilter } from "./account-filter";
import { ACTIVE, COLUMNS, END_OPTIONS, JOB_FIELDS } from "./job";
import { SELECT_COLUMN, Selection } from "./selection";

const ALL_COLUMNS = [
  SELECT_COLUMN,
  ...Object.values({ ...COLUMNS, start: { ...COLUMNS.start, ...EXTRA }, where: { ...COLUMNS.where, width: 10 } }),
];
const CONDITIONS = {
  user: "user_name=",
  state: "job_state=",
  partition: "partition=",
  qos: "qos=",
  reason: "state_reason~",
};

export const OwnerTabs = () => (
  <Tabs
    name="user"
    label="Owner"
    options={[
      ["", "Everyone"],
      [userName(), "Mine"],
    ]}
  />
);

/** An id means all tasks or components of its job. Any other text is a part of a name. */
export function searched() {
  const id = /^\d+([_+]\d+)?$/.exec(parameter("search").trim())?.[0];
  return { id, filter: id ? [] : filtersOf({ search: "name~" }) };
}

export function Jobs() {
  const { id, filter: byName } = searched();
  const byAccount = useAccountFilter();
  const filter = [...filtersOf(CONDITIONS), ...byAccount.filter, ...byName];
  const path = (page: Parameters) => slurm(id ? ["job", id] : "jobs", { fields: JOB_FIELDS, filter, ...page });
  const empty = filter.length || id ? "No job in the queue matches. History has older ones." : "The queue is empty.";
  return (
    <>
      <Heading title="Jobs">
        <OwnerTabs />
        <a class="button primary blue" href="#/submit">
          Submit a job
        </a>
      </Heading>
      <div class="row filters">
        <Search name="search" label="Name or id" />
        <Select
          name="state"
          label="State"
          options={[
            ["", "Any state"],
            ["RUNNING", "Running"],
            ["PENDING", "Pending"],
            ["SUSPENDED", "Suspended"],
            ...END_OPTIONS,
          ]}
        />
        {["User", "Account", "Partition", "QOS", "Reason"].map((label) => (
          <Search name={label.toLowerCase()} label={label} />
        ))}
        {byAccount.remark}
      </div>
      <Card>
        <div class="row selection">
          <Selection path={path({ sort: "job_id" })} state={parameter("state")} />
          {!ACTIVE.includes(parameter("state")) && (
            <a class="end" href={link("history", { ...route.value.parameters, sort: "", reason: "" })}>
              Older jobs are in History
            </a>
          )}
        </div>
        <PagedTable path={path} columns={ALL_COLUMNS} defaultOrder="-job_id" empty={empty} />
      </Card>
    </>
  );
}
