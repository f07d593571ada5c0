// The tree of accounts and users.
import { useState } from "preact/hooks";
import { slurmdb } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR } from "../../parts/column";
import { matchesSearch, Search } from "../../parts/filters";
import { Card, Failure, Heading, Loaded } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { limitsOf } from "./limit-text";
import { shareColumns, useShares } from "./shares";

interface Association {
  id: number;
  account: string;
  parent_account: string;
  user: string;
  partition: string;
  qos: string[];
  max: object;
}

type Branch = Association & { depth: number };

const fields = "id,account,parent_account,user,partition,qos,max";
const LIMITS = {
  GrpJobs: "jobs.per.count",
  GrpSubmit: "jobs.per.submitted",
  GrpTRES: "tres.total",
  GrpTRESMins: "tres.group.minutes",
  GrpTRESRunMins: "tres.group.active",
  GrpWall: "per.account.wall_clock",
  MaxJobs: "jobs.active",
  MaxSubmit: "jobs.total",
  MaxTRES: "tres.per.job",
  MaxTRESPerNode: "tres.per.node",
  MaxTRESMins: "tres.minutes.per.job",
  MaxWall: "jobs.per.wall_clock",
};

export function Accounts() {
  const query = useQuery<{ associations: Association[] }>(slurmdb("associations", { fields }), "seldom");
  const shares = useShares();
  const shareById = new Map(shares.data?.shares.shares.map((share) => [share.id, share]));
  const [closed, setClosed] = useState<string[]>([]);
  const toggle = (name: string) =>
    setClosed(closed.includes(name) ? closed.filter((it) => it !== name) : [...closed, name]);
  const name = ({ account, user, partition, depth }: Branch) => (
    <span class="branch" style={{ paddingLeft: `${depth}rem` }}>
      {user ? (
        <a href={link("limits", { user })}>
          {user} {partition && `(${partition})`}
        </a>
      ) : (
        <button aria-expanded={!closed.includes(account)} onClick={() => toggle(account)}>
          {account}
        </button>
      )}
    </span>
  );
  const columns: Column<Branch>[] = [
    { title: "Account or user", show: name, width: 14 },
    ...shareColumns((it: Branch) => shareById.get(it.id)),
    { title: "QOS", show: (it) => it.qos.join(", "), width: 11, ...MINOR },
    { title: "Limits", show: (it) => limitsOf(it.max, LIMITS), ...MINOR },
  ];
  return (
    <>
      <Heading title="Accounts">
        <Search name="search" label="Account or user" />
      </Heading>
      <Failure error={shares.error} />
      <Card>
        <Loaded query={query}>
          {({ associations }) => (
            <Table columns={columns} rows={tree(associations, closed)} empty="No account matches." />
          )}
        </Loaded>
      </Card>
    </>
  );
}

/** The rows in the order of the tree. A search keeps the accounts above what it finds. */
function tree(all: Association[], closed: string[]): Branch[] {
  const parentOf = (it: Association) => (it.user ? it.account : it.parent_account);
  const children = groupBy(all, (it) => [parentOf(it)]);
  const walk = (it: Association, depth: number): Branch[] => {
    const below = it.user ? [] : (children.get(it.account) ?? []).flatMap((child) => walk(child, depth + 1));
    if (!below.length && !matchesSearch(it.account, it.user)) return [];
    return [{ ...it, depth }, ...(closed.includes(it.account) ? [] : below)];
  };
  // PrivateData can hide the upper part of the tree.
  const accounts = new Set(all.flatMap((it) => (it.user ? [] : it.account)));
  return all.flatMap((it) => (accounts.has(parentOf(it)) ? [] : walk(it, 0)));
}
