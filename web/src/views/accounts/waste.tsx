// What users and accounts were given, against what they used. Idle GPUs come first.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR, number, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { Search, Tabs } from "../../parts/filters";
import { count } from "../../parts/format";
import { Card, Heading, Loaded, Meter } from "../../parts/layout";
import { JobLink } from "../../parts/links";
import { chosenPeriod, PeriodChoice, periodColumns } from "../../parts/period";
import { parameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { IdleGpus } from "../nodes/idle-gpus";

interface Row {
  name: string;
  runs: number;
  gpu_hours: number;
  measured_gpu_hours: number;
  idle_gpu_hours: number | null;
  cpu_hours: number;
  idle_cpu_hours: number | null;
  mem_gib_hours: number;
  unused_mem_gib_hours: number | null;
  worst_job: string;
}

const DEFAULT_DAYS = 7;
const GROUPS: [string, string][] = [
  ["", "By user"],
  ["account", "By account"],
];

const COLUMNS: Column<Row>[] = [
  text("Name", (it) => it.name),
  number("Runs", (it) => it.runs, count, MINOR),
  number("GPU hours", (it) => it.gpu_hours, count, MINOR),
  number("Measured", (it) => it.measured_gpu_hours, count, { ...MINOR, unit: "GPU hours" }),
  number("Idle GPU hours", (it) => it.idle_gpu_hours),
  {
    title: "Idle part",
    show: (it) => <Meter part={it.idle_gpu_hours} whole={it.measured_gpu_hours} tone="amber" />,
    ...MINOR,
  },
  number("CPU hours", (it) => it.cpu_hours, count, MINOR),
  number("Idle CPU hours", (it) => it.idle_cpu_hours),
  number("GiB hours", (it) => it.mem_gib_hours, count, MINOR),
  number("Unused GiB hours", (it) => it.unused_mem_gib_hours, count, MINOR),
  text("Worst job", (it) => it.worst_job, { show: (it) => <JobLink id={it.worst_job} />, ...MINOR }),
];

export function Waste() {
  const period = chosenPeriod(DEFAULT_DAYS);
  const { since, until, first, last } = period;
  const path = muster("waste", { since, until, accounts: parameter("account") });
  const query = useQuery<{ users: Row[]; accounts: Row[] }>(path, "seldom");
  const rows = parameter("by") === "account" ? query.data?.accounts : query.data?.users;
  return (
    <>
      <Heading title="Waste">
        <Search name="account" label="Account" />
        <Tabs name="by" label="Group" options={GROUPS} />
        <PeriodChoice defaultDays={DEFAULT_DAYS} />
        <Export name={`waste-${first}-to-${last}`} columns={[...COLUMNS, ...periodColumns<Row>(period)]} rows={rows} />
      </Heading>
      <IdleGpus accounts={parameter("account")} />
      <Card
        title="Given and not used"
        aside={`Runs that ended from ${first} to ${last}. Sub-accounts are included. A dash means not measured`}
      >
        <Loaded query={query}>
          {() => <Table columns={COLUMNS} rows={rows ?? []} empty="No run has ended in this period." />}
        </Loaded>
      </Card>
    </>
  );
}
