// What interrupted runs have cost, by cause and by node.
import { muster, type Parameters } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, linked, MINOR, number, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { Search } from "../../parts/filters";
import { count, plural, sum, time } from "../../parts/format";
import { Card, Heading, Loaded } from "../../parts/layout";
import { chosenPeriod, type Period, PeriodChoice, periodColumns } from "../../parts/period";
import { link, parameter } from "../../parts/route";
import { Table } from "../../parts/table";

interface Hours {
  total: number;
  to_notice: number;
  to_end: number;
  waiting: number;
  to_start: number;
}

interface Interrupted {
  runs: number;
  runs_without_times: number;
  restarted_runs: number | null;
  gpu_hours: Hours | null;
  cpu_hours: Hours | null;
}

interface CauseRow extends Interrupted {
  cause: string;
}

interface NodeRow extends Interrupted {
  name: string;
  out_of_service_hours: number | null;
  last_reason: string | null;
}

interface Report {
  since_ms: number;
  has_gpus: boolean;
  covers_all_users: boolean;
  events_since_ms: number | null;
  causes: CauseRow[];
  nodes: NodeRow[];
}

const DEFAULT_DAYS = 7;
const CAUSES: Record<string, string> = {
  silence: "Node stopped answering",
  reboot: "Node rebooted",
  down: "Node was set DOWN",
  failing: "Node was set to FAIL",
  gpu: "Fault of a GPU",
  epilog: "Epilog failed",
  launch: "Job could not start",
  gave_up: "Node ended its work",
  failed_jobs: "Node failed every job",
  hang: "Job made no progress",
  exit: "Script failed",
  unknown: "Not recorded",
};

/** A recovery takes seconds, so less than an hour has more digits. */
const hours = (value: number | null | undefined) => (value && value < 1 ? value.toFixed(3) : count(value));

function costColumns<T extends Interrupted>(hasGpus: boolean, runsHref: (row: T) => string): Column<T>[] {
  const unit = hasGpus ? "GPU hours" : "CPU hours";
  const inHours = { ...MINOR, unit };
  const part = (name: keyof Hours) => (row: T) => (hasGpus ? row.gpu_hours : row.cpu_hours)?.[name] ?? null;
  return [
    number("Runs", (it) => it.runs, count, {
      show: (it) => (it.runs ? <a href={runsHref(it)}>{count(it.runs)}</a> : 0),
    }),
    number("Restarted", (it) => it.restarted_runs, count, MINOR),
    number(unit, part("total"), hours),
    number("To notice", part("to_notice"), hours, inHours),
    number("To end", part("to_end"), hours, inHours),
    number("Waiting", part("waiting"), hours, inHours),
    number("To start", part("to_start"), hours, inHours),
  ];
}

export function Failures() {
  const period = chosenPeriod(DEFAULT_DAYS);
  const { since, until } = period;
  const query = useQuery<Report>(muster("waste/failures", { since, until, accounts: parameter("account") }), "seldom");
  return (
    <>
      <Heading title="Failures">
        <Search name="account" label="Account" />
        <PeriodChoice defaultDays={DEFAULT_DAYS} />
      </Heading>
      <Loaded query={query}>{(report) => <Tables report={report} period={period} />}</Loaded>
    </>
  );
}

function Tables({ report, period }: { report: Report; period: Period }) {
  const { first, last } = period;
  const runs = (filter: Parameters) =>
    link("history", { ...filter, account: parameter("account"), days: "dates", from: first, to: last });
  const byCause: Column<CauseRow>[] = [
    text("Cause", (it) => CAUSES[it.cause] ?? it.cause),
    ...costColumns<CauseRow>(report.has_gpus, (it) => runs({ fault: it.cause })),
  ];
  const byNode: Column<NodeRow>[] = [
    linked(
      "Node",
      (it) => it.name,
      (it) => link(["nodes", it.name]),
    ),
    ...costColumns<NodeRow>(report.has_gpus, (it) => runs({ fault_node: it.name })),
    number("Hours out", (it) => it.out_of_service_hours, hours),
    text("Last reason", (it) => it.last_reason, MINOR),
  ];
  const exported = <T,>(name: string, columns: Column<T>[], rows: T[]) => (
    <Export name={`${name}-${first}-to-${last}`} columns={[...columns, ...periodColumns<T>(period)]} rows={rows} />
  );
  return (
    <>
      <p class="note grey">
        The hours for which jobs stood still, after runs that were interrupted from {first} to {last}. {remarks(report)}
      </p>
      <Card title="By cause" aside={exported("causes", byCause, report.causes)}>
        <Table columns={byCause} rows={report.causes} empty="No run was interrupted in this period." />
      </Card>
      <Card title="By node" aside={exported("failed-nodes", byNode, report.nodes)}>
        <Table columns={byNode} rows={report.nodes} empty="No node is known to have failed in this period." />
      </Card>
    </>
  );
}

function remarks({ causes, covers_all_users, since_ms, events_since_ms }: Report) {
  const sentences = [
    "Work since a job's last checkpoint is not included.",
    "A wait counts when the next run has begun. A dash means unknown.",
  ];
  if (!covers_all_users) sentences.push("Only the jobs that you may see are counted.");
  const withoutTimes = sum(causes, (it) => it.runs_without_times);
  if (withoutTimes) sentences.push(`The hours leave out ${plural(withoutTimes, "run")} without stored times.`);
  if (events_since_ms === null) {
    sentences.push("The hours out of service are unknown, because the events of nodes are private or not stored.");
  } else if (events_since_ms > since_ms) {
    sentences.push(`The hours out of service are known only since ${time(events_since_ms / 1000)}.`);
  }
  return sentences.join(" ");
}
