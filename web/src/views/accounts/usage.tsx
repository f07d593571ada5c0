// Usage by account over time.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { Chart, SERIES_MAX } from "../../parts/chart";
import { type Column, MINOR, number, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { Select, Tabs } from "../../parts/filters";
import { now, sum } from "../../parts/format";
import { Card, Empty, Heading, Loaded, Meter } from "../../parts/layout";
import { parameter } from "../../parts/route";
import { Table } from "../../parts/table";

interface AccountUsage {
  account: string;
  parent: string | null;
  total_s: number;
  used_s: number[];
}

/** The largest account comes first. */
interface Report {
  tres: string;
  tracked_tres: string[];
  starts_s: number[];
  end_s: number;
  accounts: AccountUsage[];
}

const HOUR_S = 3600;
const periodOf = (days: number) => (days > 3 ? "day" : "hour");

export function useUsage(days: number, tres?: string) {
  const since = (Math.floor(now.peek() / HOUR_S) - days * 24) * HOUR_S;
  return useQuery<Report>(muster("usage", { since, period: periodOf(days), tres }), "seldom");
}

export function Usage() {
  const days = Number(parameter("days")) || 30;
  const query = useUsage(days, parameter("tres"));
  const { accounts = [], tracked_tres = [], tres = "cpu" } = query.data ?? {};
  const unit = `${{ cpu: "CPU", mem: "MiB", energy: "Watt", "gres/gpu": "GPU" }[tres] ?? tres} hours`;
  const total = sum(accounts, (it) => it.total_s);
  const columns: Column<AccountUsage>[] = [
    text("Account", (it) => it.account),
    text("Parent", (it) => it.parent, MINOR),
    number(unit, (it) => it.total_s / HOUR_S),
    { title: "Part of all usage", show: (it) => <Meter part={it.total_s} whole={total} /> },
  ];
  return (
    <>
      <Heading title="Usage">
        <Select name="tres" label="Resource" options={tracked_tres.map((name) => [name === "cpu" ? "" : name, name])} />
        <Tabs
          name="days"
          label="Period"
          options={[
            ["2", "2 days"],
            ["7", "7 days"],
            ["", "30 days"],
            ["90", "90 days"],
          ]}
        />
        <Export name="usage" columns={columns} rows={() => accounts} />
      </Heading>
      <Card title={`${unit} per ${periodOf(days)}`}>
        <Loaded query={query}>{(report) => <UsageChart report={report} height={300} />}</Loaded>
      </Card>
      {total > 0 && (
        <Card>
          <Table columns={columns} rows={accounts} empty="" />
        </Card>
      )}
    </>
  );
}

export function UsageChart({ report: { accounts, starts_s, end_s }, height }: { report: Report; height?: number }) {
  if (!accounts.length) return <Empty>No usage in this period. An hour counts when it is over.</Empty>;
  // A period that is not over would look like a drop.
  const times = end_s > now.peek() ? starts_s.slice(0, -1) : starts_s;
  const line = (label: string, members: AccountUsage[]) => ({
    label,
    values: times.map((_, at) => sum(members, (it) => it.used_s[at] ?? 0) / HOUR_S),
  });
  const series = accounts.slice(0, SERIES_MAX).map((it) => line(it.account, [it]));
  if (accounts.length > SERIES_MAX) series[SERIES_MAX - 1] = line("all others", accounts.slice(SERIES_MAX - 1));
  return <Chart times={times} series={series} height={height} />;
}
