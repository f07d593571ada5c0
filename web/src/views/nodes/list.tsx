// All nodes, as a map or as a table.
import { useMemo } from "preact/hooks";
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { may } from "../../api/session";
import { type Column, linked, MINOR, number, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { matchesSearch, Search, Select, Tabs } from "../../parts/filters";
import { capitalized, count, mebibytes, plural, sum } from "../../parts/format";
import { bounded, Card, Empty, Failure, Heading, Loaded, Meter } from "../../parts/layout";
import { expandHosts, groupBy, hasHost } from "../../parts/lists";
import { link, parameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { DrainActions, NodeActions } from "./actions";
import { MapLegend, NodeMap, pitchFor } from "./map";
import {
  allocatedGpus,
  conditionOf,
  CONDITIONS,
  freeGpus,
  gpuCount,
  hasGpus,
  type Node,
  NodeState,
  useNodes,
} from "./node";
import { DrainProgress } from "./progress";

interface Switch {
  name: string;
  level: number;
  nodes: string;
}

const MAP_SIZE = { areaPx: 300_000, pitchMin: 10 };
const NO_MATCH = "No node matches these filters.";
const STATES = CONDITIONS.map(({ name }): [string, string] => [name, capitalized(name)]);

/** The value of the filter "gpu" for a free GPU of any type. */
const ANY_TYPE = "*";
const typesOf = (node: Node) => node.gpus.flatMap((it) => it.type || []);

const NAME_AND_STATE: Column<Node>[] = [
  linked(
    "Node",
    (node) => node.name,
    (node) => link(["nodes", node.name]),
    { width: 7 },
  ),
  text("State", (node) => node.state, { show: (node) => <NodeState node={node} />, width: 10 }),
];
const CPUS_ALLOCATED = text<Node>("CPUs allocated", (node) => node.allocated_cpus, {
  show: (node) => <Meter part={node.allocated_cpus} whole={node.cpus} />,
  width: 7.5,
});
const SIZE: Column<Node>[] = [
  number("CPUs", (node) => node.cpus, count, { ...MINOR, width: 3.5 }),
  number("Memory", (node) => node.mem_mib, mebibytes, { ...MINOR, width: 5.5 }),
];
const PARTITIONS_AND_REASON: Column<Node>[] = [
  text("Partitions", (node) => node.partitions.join(", "), { ...MINOR, width: 7 }),
  text("Reason", (node) => node.reason, MINOR),
];
const CPU_SITE_COLUMNS = [...NAME_AND_STATE, CPUS_ALLOCATED, ...SIZE, ...PARTITIONS_AND_REASON];
const GPU_SITE_COLUMNS: Column<Node>[] = [
  ...NAME_AND_STATE,
  text("GPUs allocated", (node) => (hasGpus(node) ? allocatedGpus(node) : null), {
    show: (node) => <Meter part={allocatedGpus(node)} whole={gpuCount(node)} />,
    width: 7.5,
  }),
  { ...CPUS_ALLOCATED, ...MINOR },
  ...SIZE,
  number("GPUs", (node) => gpuCount(node) || null, count, { ...MINOR, width: 3.5 }),
  number("Free GPUs", (node) => (hasGpus(node) ? freeGpus(node) : null), count, { width: 5 }),
  text("GPU type", (node) => typesOf(node).join(", "), { ...MINOR, width: 5.5 }),
  ...PARTITIONS_AND_REASON,
];

export function Nodes() {
  const query = useNodes();
  const state = parameter("state");
  const gpu = parameter("gpu");
  const all = query.data?.nodes ?? [];
  const search = parameter("search").trim();
  const wantsSwitches = parameter("by") === "switch" || search !== "";
  const topology = useQuery<{ groups: Switch[] }>(wantsSwitches && muster("topology"), "seldom");
  const leaves = useMemo(
    () => groupBy(topology.data?.groups ?? [], (it) => (it.level ? [] : expandHosts(it.nodes))),
    [topology.data],
  );
  const switchesOf = (node: Node) => leaves.get(node.name)?.map((it) => it.name) ?? [];
  const matches = (node: Node) =>
    (!state || conditionOf(node).name === state) &&
    (!gpu || freeGpus(node, gpu === ANY_TYPE ? undefined : gpu) > 0) &&
    (!search ||
      matchesSearch(node.name, node.reason, ...typesOf(node), ...node.partitions, ...switchesOf(node)) ||
      hasHost(search, node.name));
  const nodes = all.filter(matches);
  const isLoaded = query.data && (!wantsSwitches || topology.path);
  const resumable = all.filter((node) => node.is_resumable);
  const columns = all.some(hasGpus) ? GPU_SITE_COLUMNS : CPU_SITE_COLUMNS;
  return (
    <>
      <Heading title="Nodes">
        {may("manage_nodes") && <NodeActions canResume={resumable.length > 0} />}
        <Export name="nodes" columns={columns} rows={isLoaded ? nodes : undefined} />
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
        <Search name="search" label="Name, rack, partition or reason" />
        <FreeGpus nodes={all} />
        <Select name="state" label="State" options={[["", "Any state"], ...STATES]} />
      </div>
      {may("manage_nodes") && <DrainProgress nodes={all} />}
      {parameter("by") === "switch" && <Failure error={topology.error} />}
      <Loaded query={query}>
        {() =>
          parameter("by") === "table" ? (
            <Card>
              <Table columns={columns} rows={nodes} empty={NO_MATCH} />
            </Card>
          ) : (
            <Groups
              nodes={nodes}
              by={parameter("by")}
              switches={topology.data?.groups}
              {...{ switchesOf, resumable }}
            />
          )
        }
      </Loaded>
    </>
  );
}

/** Each choice says how many GPUs are free now. */
function FreeGpus({ nodes }: { nodes: Node[] }) {
  const withGpus = nodes.filter(hasGpus);
  if (!withGpus.length) return null;
  const option = (type?: string): [string, string] => [
    type ?? ANY_TYPE,
    `Free ${type ?? "GPU"}: ${count(sum(withGpus, (node) => freeGpus(node, type)))}`,
  ];
  const types = [...new Set(withGpus.flatMap(typesOf))];
  return (
    <Select
      name="gpu"
      label="Free GPU"
      options={[["", "With or without a free GPU"], option(), ...types.map(option)]}
    />
  );
}

interface GroupsProps {
  nodes: Node[];
  /** It includes those that the filters hide. */
  resumable: Node[];
  by: string;
  switches?: Switch[];
  switchesOf: (node: Node) => string[];
}

function Groups({ nodes, resumable, by, switches, switchesOf }: GroupsProps) {
  if (by === "switch" && !switches) return null;
  const hostLists = new Map(by === "switch" ? switches?.map((it) => [it.name, it.nodes]) : []);
  const resumableRacks = new Set(resumable.flatMap(switchesOf));
  const groups = groupBy(nodes, (node) => {
    if (by === "state") return [capitalized(conditionOf(node).name)];
    if (by === "switch") return switchesOf(node).length ? switchesOf(node) : ["Not in the topology"];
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
            {hostLists.has(name) && (
              <footer class="row">
                <small>{bounded(hostLists.get(name))}</small>
                <span class="row">
                  {may("manage_nodes") && (
                    <DrainActions name={hostLists.get(name)} object={name} canResume={resumableRacks.has(name)} />
                  )}
                </span>
              </footer>
            )}
          </Card>
        ))}
      </div>
      {!nodes.length && <Empty>{NO_MATCH}</Empty>}
    </>
  );
}
