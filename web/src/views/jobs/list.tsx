// The live list of jobs.
import { muster, type Parameters } from "../../api/paths";
import { userName } from "../../api/session";
import { EXTRA } from "../../parts/column";
import { filtersOf, Search, Select, Tabs } from "../../parts/filters";
import { Card, Heading } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { link, parameter, route } from "../../parts/route";
import { ACTIVE, COLUMNS, JOB_FIELDS, jobFilters, STATE_OPTIONS } from "./job";
import { SELECT_COLUMN, Selection } from "./selection";

const ALL_COLUMNS = [
  SELECT_COLUMN,
  ...Object.values({
    ...COLUMNS,
    limit: { ...COLUMNS.limit, ...EXTRA },
    start: { ...COLUMNS.start, ...EXTRA },
    where: { ...COLUMNS.where, width: 10 },
  }),
];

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

export function Jobs() {
  const filters = {
    ...jobFilters(),
    states: parameter("state").replaceAll("|", ","),
    filter: filtersOf({ reason: "reason_code~" }).join(),
  };
  const path = (page: Parameters) => muster("jobs", { fields: JOB_FIELDS, ...filters, ...page });
  const isFiltered = Object.values(filters).some(Boolean);
  const empty = isFiltered ? "No job in the queue matches. History has older ones." : "The queue is empty.";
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
        <Select name="state" label="State" options={STATE_OPTIONS} />
        {["User", "Account", "Partition", "QOS", "Reason"].map((label) => (
          <Search name={label.toLowerCase()} label={label} />
        ))}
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
        <PagedTable
          path={path}
          columns={ALL_COLUMNS}
          defaultOrder="-job_id"
          empty={empty}
          command="squeue --all --states=all"
        />
      </Card>
    </>
  );
}
