// The past of a node: its last faults, and the times in which it was out of service.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, date, text } from "../../parts/column";
import { Card } from "../../parts/layout";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";

interface Fault {
  time: number;
  text: string;
}

export interface NodeEvent {
  start_ms: number;
  end_ms: number | null;
  state: string;
  reason: string;
}

const EVENT_COLUMNS: Column<NodeEvent>[] = [
  date("From", (it) => it.start_ms / 1000),
  date("Until", (it) => (it.end_ms ?? 0) / 1000),
  text("State", (it) => it.state),
  text("Reason", (it) => it.reason),
];
const COLUMNS: Column<Fault>[] = [date("Time", (it) => it.time), text("The node", (it) => it.text)];

/** Shows nothing for a node without faults. */
export function NodeFaults({ name }: { name: string }) {
  const faults = useQuery<{ faults: Fault[] }>(muster("faults", { nodes: name }), "nodes").data?.faults ?? [];
  if (!faults.length) return null;
  return (
    <Card title="Last faults" aside={<a href={link("history", { fault_node: name, days: 30 })}>Interrupted runs</a>}>
      <Table columns={COLUMNS} rows={faults} empty="" />
    </Card>
  );
}

/** Shows nothing without accounting, or for a node that was always in service. */
export function NodeEvents({ name }: { name: string }) {
  const events = useQuery<{ events: NodeEvent[] }>(muster(["node", name, "events"]), "nodes").data?.events ?? [];
  if (!events.length) return null;
  return (
    <Card title="Out of service" aside="Last 30 days">
      <Table columns={EVENT_COLUMNS} rows={events} empty="" />
    </Card>
  );
}
