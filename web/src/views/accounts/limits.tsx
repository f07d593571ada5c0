// The limits that hold for one user, how much of each is used, and the user's fair share.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { userName } from "../../api/session";
import { type Column, MINOR, text } from "../../parts/column";
import { Card, Heading, Loaded, Meter } from "../../parts/layout";
import { parameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { allowed, amount, limitName, type SetLimit } from "./limit-text";
import { type Share, shareColumns, useShares } from "./shares";

interface Limit extends SetLimit, Record<"account" | "user" | "partition" | "qos", string | null> {
  per_job: boolean;
  used: number | null;
}

function scopeOf({ qos: QOS, account, user, partition }: Limit) {
  return Object.entries({ QOS, account, user, partition })
    .flatMap(([kind, name]) => (name ? `${kind} ${name}` : []))
    .join(", ");
}

/** The use is an amount, so it cannot be compared with a percentage. */
const comparedUse = ({ used, is_percent }: Limit) => (is_percent ? null : used);
function leftOf(it: Limit) {
  const used = comparedUse(it);
  return used === null ? null : Math.max(0, it.limit - used);
}
const fullness = (it: Limit) => (it.limit ? (comparedUse(it) ?? 0) / it.limit : 1);
const fullestFirst = (limits: Limit[]) => [...limits].sort((a, b) => fullness(b) - fullness(a));

const meter = (it: Limit) =>
  it.per_job ? (
    <small>For each job</small>
  ) : (
    <Meter part={comparedUse(it)} whole={it.limit} tone={fullness(it) < 1 ? "blue" : "amber"} />
  );

const LIMIT_COLUMNS: Column<Limit>[] = [
  text("Limit", (it) => limitName(it.name, it.tres), {
    show: (it) => <span title={`In sacctmgr: ${it.name} ${it.tres ?? ""}`}>{limitName(it.name, it.tres)}</span>,
  }),
  text("Set for", scopeOf),
  { title: "Used", show: (it) => amount(it.name, it.tres, it.used), isNumber: true, ...MINOR },
  { title: "Allowed", show: allowed, isNumber: true },
  { title: "Left", show: (it) => amount(it.name, it.tres, leftOf(it)), isNumber: true },
  { title: "Part used", show: meter, width: 16, ...MINOR },
];
const SHARE_COLUMNS = [
  text<Share>("Account", (it) => `${it.account} ${it.partition}`),
  ...shareColumns((it: Share) => it),
];

/** The limits on the usage of the user's accounts and QOS. Shows nothing if there is none. */
export function Budgets() {
  const limits = useQuery<{ limits: Limit[] }>(muster("limits"), "seldom").data?.limits ?? [];
  const budgets = limits.filter((it) => it.name === "GrpTRESMins" || it.name === "GrpWall");
  if (!budgets.length) return null;
  return (
    <Card title="Budgets" aside="What counts against a budget decays, or is reset, as the site has chosen">
      <Table columns={LIMIT_COLUMNS} rows={fullestFirst(budgets)} empty="" />
    </Card>
  );
}

export function Limits() {
  const user = parameter("user") || userName();
  const query = useQuery<{ limits: Limit[] }>(muster("limits", { user }), "often");
  return (
    <>
      <Heading title={`Limits of ${user}`} />
      <Card title="Limits">
        <Loaded query={query}>
          {({ limits }) => (
            <Table columns={LIMIT_COLUMNS} rows={fullestFirst(limits)} empty="No account or QOS sets a limit." />
          )}
        </Loaded>
      </Card>
      <Card title="Fair share" aside="A higher factor gives waiting jobs a higher priority">
        <Loaded query={useShares(user)}>
          {({ shares }) => (
            <Table columns={SHARE_COLUMNS} rows={shares.filter((it) => it.user)} empty="This user is in no account." />
          )}
        </Loaded>
      </Card>
    </>
  );
}
