// All nodes, as a map or as a table.
import { useMemo } from "preact/hooks";
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { isAdministrator } from "../../api/session";
import { type Column, linked, MINOR, number, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { matchesSearch, Search, Select, Tabs } from "../../parts/filters";
import { capitalized, count, mebibytes, plural } from "../../parts/format";
import { Card, Empty, Failure, Heading, Loaded, Meter } from "../../parts/layout";
import { expandHosts, groupBy } from "../../parts/lists";
import { link, parameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { NodeActions } from "./actions";
import { MapLegend, NodeMap, pitchFor } from "./map";
import { conditionOf, CONDITIONS, gpuCount, type Node, NodeState, useNodes } from "./node";

interface Topology {
  groups: { name: string; level: number; nodes: string }[];
}

const MAP_SIZE = { areaPx: 300_000, pitchMin: 10 };
const NO_MATCH = "No node matches these filters.";
const STATES = CONDITIONS.map(({ name }): [string, string] => [name, capitalized(name)]);

const COLUMNS: Column<Node>[] = [
  linked(
    "Node",
    (node) => node.name,
    (node) => link(["nodes", node.name]),
  ),
  text("State", (node) => node.state.join("+"), { show: (node) => <NodeState node={node} /> }),
  text("CPUs allocated", (node) => node.alloc_cpus, {
    show: (node) => <Meter part={node.alloc_cpus} whole={node.cpus} />,
  }),
  number("CPUs", (node) => node.cpus, count, MINOR),
  number("Memory", (node) => node.real_memory, mebibytes, MINOR),
  number("GPUs", (node) => gpuCount(node.gres) || null, count, MINOR),
  text("Partitions", (node) => node.partitions.join(", "), MINOR),
  text("Reason", (node) => node.reason, MINOR),
];

export function Nodes() {
  const query = useNodes();
  const state = parameter("state");
  const matches = (node: Node) =>
    (!state || conditionOf(node).name === state) &&
    matchesSearch(node.name, node.reason, node.gres, ...node.partitions);
  const nodes = query.data?.nodes.filter(matches) ?? [];
  return (
    <>
      <Heading title="Nodes">
        {isAdministrator() && <NodeActions />}
        <Export name="nodes" columns={COLUMNS} rows={() => nodes} />
      </Heading>
      <div class="row filters">
        <Tabs
          name="by"
          label="Layout"
          options={[
            ["", "By partition"],
            ["state", "By state"],
            ["switch", "By switch"],
            ["table", "Table"],
          ]}
        />
        <Search name="search" label="Name, partition or reason" />
        <Select name="state" label="State" options={[["", "Any state"], ...STATES]} />
      </div>
      <Loaded query={query}>
        {() =>
          parameter("by") === "table" ? (
            <Card>
              <Table columns={COLUMNS} rows={nodes} empty={NO_MATCH} />
            </Card>
          ) : (
            <Groups nodes={nodes} by={parameter("by")} />
          )
        }
      </Loaded>
    </>
  );
}

function Groups({ nodes, by }: { nodes: Node[]; by: string }) {
  const { data, error } = useQuery<Topology>(by === "switch" && muster("topology"), "seldom");
  const leaves = useMemo(() => groupBy(data?.groups ?? [], (it) => (it.level ? [] : expandHosts(it.nodes))), [data]);
  if (by === "switch" && !data) return <Failure error={error} />;
  const groups = groupBy(nodes, (node) => {
    if (by === "state") return [capitalized(conditionOf(node).name)];
    if (by === "switch") return leaves.get(node.name)?.map((it) => it.name) ?? ["Not in the topology"];
    return node.partitions.length ? node.partitions : ["In no partition"];
  });
  // Switches have squares of one size, so that they can be compared. Other groups share the area equally.
  const pitch = (members: Node[]) => pitchFor(by === "switch" ? nodes.length : members.length * groups.size, MAP_SIZE);
  // The few nodes in a rare state must not be below thousands of others.
  const ordered = by === "state" ? [...groups].sort(([, a], [, b]) => a.length - b.length) : [...groups];
  return (
    <>
      <MapLegend nodes={nodes} />
      <div class={by === "switch" ? "racks" : "stack"}>
        {ordered.map(([name, members]) => (
          <Card key={name} title={name} aside={plural(members.length, "node")}>
            <NodeMap nodes={members} pitch={pitch(members)} />
          </Card>
        ))}
      </div>
      {!nodes.length && <Empty>{NO_MATCH}</Empty>}
    </>
  );
}
