// The tree of accounts and users.
import { useState } from "preact/hooks";
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR } from "../../parts/column";
import { matchesSearch, Search } from "../../parts/filters";
import { Card, Failure, Heading, Loaded } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link, parameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { limitsText, type SetLimit } from "./limit-text";
import { shareColumns, useShares } from "./shares";

interface Association {
  id: number;
  account: string;
  parent: string;
  user: string;
  partition: string;
  qos: string[];
  limits: SetLimit[];
}

type Branch = Association & { depth: number };

export function Accounts() {
  const query = useQuery<{ associations: Association[] }>(muster("associations"), "seldom");
  const shares = useShares();
  const shareById = new Map(shares.data?.shares.map((share) => [share.id, share]));
  const [collapsed, setCollapsed] = useState<string[]>([]);
  // A search also looks into collapsed accounts.
  const closed = parameter("search").trim() ? [] : collapsed;
  const toggle = (name: string) =>
    setCollapsed(collapsed.includes(name) ? collapsed.filter((it) => it !== name) : [...collapsed, name]);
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
    { title: "Account or user", show: name, width: 11 },
    ...shareColumns((it: Branch) => shareById.get(it.id)),
    { title: "QOS", show: (it) => it.qos.join(", "), width: 6, ...MINOR },
    { title: "Limits", show: (it) => limitsText(it.limits), width: 20, ...MINOR },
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
  const parentOf = (it: Association) => (it.user ? it.account : it.parent);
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
