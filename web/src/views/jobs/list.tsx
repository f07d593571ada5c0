// The live list of jobs.
import { type Parameters, slurm } from "../../api/paths";
import { userName } from "../../api/session";
import { filtersOf, Search, Select, Tabs } from "../../parts/filters";
import { Card, Heading } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { parameter } from "../../parts/route";
import { COLUMNS, END_OPTIONS, JOB_FIELDS } from "./job";

const ALL_COLUMNS = Object.values(COLUMNS);
const CONDITIONS = {
  user: "user_name=",
  state: "job_state=",
  account: "account=",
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

/** A number is a job id, and any other text a part of a name. */
export const searchCondition = () => (/^\d+$/.test(parameter("search")) ? "job_id=" : "name~");

export function Jobs() {
  const filter = filtersOf({ ...CONDITIONS, search: searchCondition() });
  const path = (page: Parameters) => slurm("jobs", { fields: JOB_FIELDS, filter, ...page });
  const empty = filter.length ? "No job matches these filters." : "There are no jobs.";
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
      </div>
      <Card>
        <PagedTable path={path} columns={ALL_COLUMNS} defaultOrder="-job_id" empty={empty} />
      </Card>
    </>
  );
}
