// Usage by account and user in any period, and what is left of the budgets.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { Chart, SERIES_MAX } from "../../parts/chart";
import { type Column, MINOR, number, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { Search, Select } from "../../parts/filters";
import { now, sum } from "../../parts/format";
import { Card, Empty, Heading, Loaded, Meter } from "../../parts/layout";
import { chosenPeriod, PeriodChoice, periodColumns } from "../../parts/period";
import { hoursOf, isAccounted, resourceName } from "../../parts/resources";
import { parameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { Budgets } from "./limits";
import { UNTRACKED_GPUS, useMainResource } from "./main-resource";

/** An account with all accounts below it, or a user in one account. */
interface Row {
  account: string;
  user: string | null;
  depth: number;
  used_s: number;
}

interface AccountUsage {
  account: string;
  /** The account, its parent, and so on up to the root. */
  lineage: string[];
  total_s: number;
  used_s: number[];
}

/** The largest account comes first. */
interface Report {
  starts_s: number[];
  end_s: number;
  accounts: AccountUsage[];
}

const HOUR_S = 3600;
const DAY_S = 86_400;
const DEFAULT_DAYS = 30;
/** The API gives at most 100 periods. */
const CHART_DAYS_MAX = 98;
const CHART_S_MAX = 7 * CHART_DAYS_MAX * DAY_S;

function periodOf(lengthS: number) {
  if (lengthS > CHART_DAYS_MAX * DAY_S) return "week";
  return lengthS > 3 * DAY_S ? "day" : "hour";
}

/** Asks nothing without a resource, or for a period that is too long for a chart. */
export function useUsage(tres: string | undefined, since: number, until?: number) {
  const lengthS = (until ?? now.peek()) - since;
  const path = muster("usage", { since, until, period: periodOf(lengthS), tres });
  return useQuery<Report>(tres !== undefined && lengthS > 0 && lengthS <= CHART_S_MAX && path, "seldom");
}

export function Usage() {
  const period = chosenPeriod(DEFAULT_DAYS);
  const { since, until, first, last } = period;
  const main = useMainResource();
  const wanted = parameter("tres") || main?.tres;
  const tres = wanted ?? "cpu";
  const path = wanted !== undefined && muster("usage/tree", { since, until, tres, accounts: parameter("account") });
  const tree = useQuery<{ accounts: string[]; rows: Row[] }>(path, "seldom");
  const chart = useUsage(wanted, since, until);
  // A link may also name the default.
  const optionOf = (name: string) => (name === main?.tres && name !== parameter("tres") ? "" : name);
  const { rows = [], accounts: chosen = [] } = tree.data ?? {};
  const accounts = chart.data?.accounts.filter(
    (it) => !chosen.length || chosen.some((name) => it.lineage.includes(name)),
  );
  const top = Math.min(
    ...chosen.map((name) => rows.find((it) => it.account === name)?.depth ?? Infinity),
    rows[0]?.depth ?? 0,
  );
  const largest = rows.reduce(
    (most, it) => (it.used_s > most.used_s ? it : most),
    rows[0] ?? { account: "", used_s: 0 },
  );
  const name = ({ account, user, depth }: Row) => (
    <span class="branch" style={{ paddingLeft: `${depth - top}rem` }}>
      {user ?? <b>{account}</b>}
    </span>
  );
  const used = number<Row>(hoursOf(tres), (it) => it.used_s / HOUR_S);
  const columns: Column<Row>[] = [
    { title: "Account or user", show: name },
    { ...used, value: undefined },
    { title: `Part of ${largest.account}`, show: (it) => <Meter part={it.used_s} whole={largest.used_s} />, ...MINOR },
  ];
  const exported: Column<Row>[] = [
    text("Account", (it) => it.account),
    text("User", (it) => it.user),
    { ...used, title: `${used.title}, with sub-accounts` },
    ...periodColumns<Row>(period),
  ];
  return (
    <>
      <Heading title="Usage">
        <Search name="account" label="Account" />
        <Select
          name="tres"
          label="Resource"
          options={(main?.tracked ?? []).filter(isAccounted).map((name) => [optionOf(name), resourceName(name)])}
        />
        <PeriodChoice defaultDays={DEFAULT_DAYS} />
        <Export name={`usage-${first}-to-${last}`} columns={exported} rows={tree.data?.rows} />
      </Heading>
      {main?.hasUntrackedGpus && <p class="note grey">{UNTRACKED_GPUS}</p>}
      <Budgets />
      <Card title="By account and user" aside={`${first} to ${last}. An account includes its sub-accounts`}>
        <Loaded query={tree}>{() => <Table columns={columns} rows={rows} empty={NO_USAGE} />}</Loaded>
      </Card>
      {rows.length > 0 && (
        <Card title={`${hoursOf(tres)} per ${periodOf(until - since)}`} aside="An account includes its sub-accounts">
          {until - since > CHART_S_MAX ? (
            <Empty>The chart shows at most {CHART_DAYS_MAX} weeks. Choose a shorter period.</Empty>
          ) : (
            <Loaded query={chart}>
              {(report) => <UsageChart report={{ ...report, accounts: accounts ?? [] }} height={260} />}
            </Loaded>
          )}
        </Card>
      )}
    </>
  );
}

const NO_USAGE = "No usage in this period. An hour counts when it is over.";

export function UsageChart({ report: { accounts, starts_s, end_s }, height }: { report: Report; height?: number }) {
  if (!accounts.length) return <Empty>{NO_USAGE}</Empty>;
  // A period that is not over would look like a drop.
  const times = starts_s.filter((_, at) => (starts_s[at + 1] ?? end_s) <= now.peek());
  const line = (label: string, members: AccountUsage[]) => ({
    label,
    values: times.map((_, at) => sum(members, (it) => it.used_s[at] ?? 0) / HOUR_S),
  });
  const groups = branches(accounts);
  const series = groups.slice(0, SERIES_MAX).map(([label, members]) => line(label, members));
  const others = groups.slice(SERIES_MAX - 1).flatMap(([, members]) => members);
  if (groups.length > SERIES_MAX) series[SERIES_MAX - 1] = line("all others", others);
  return <Chart times={times} series={series} height={height} />;
}

/** Groups the accounts at the level where the tree first divides, the largest group first. */
function branches(accounts: AccountUsage[]) {
  const isCommon = (name: string) => accounts.every((it) => it.lineage.includes(name));
  const common = ["root", ...(accounts[0]?.lineage.filter(isCommon) ?? [])];
  const groups = new Map<string, AccountUsage[]>();
  for (const it of accounts) {
    const own = accounts.length > 1 ? `${it.account} itself` : it.account;
    const label = it.lineage.filter((name) => !common.includes(name)).at(-1) ?? own;
    groups.set(label, [...(groups.get(label) ?? []), it]);
  }
  const total = (members: AccountUsage[]) => sum(members, (it) => it.total_s);
  return [...groups].sort(([, one], [, other]) => total(other) - total(one));
}
