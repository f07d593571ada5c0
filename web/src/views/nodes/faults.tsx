// The last faults of a node.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, date, text } from "../../parts/column";
import { Card } from "../../parts/layout";
import { Table } from "../../parts/table";

interface Fault {
  time: number;
  text: string;
}

const COLUMNS: Column<Fault>[] = [date("Time", (it) => it.time), text("The node", (it) => it.text)];

/** Shows nothing for a node without faults. */
export function NodeFaults({ name }: { name: string }) {
  const faults = useQuery<{ faults: Fault[] }>(muster("faults", { nodes: name }), "nodes").data?.faults ?? [];
  if (!faults.length) return null;
  return (
    <Card title="Last faults">
      <Table columns={COLUMNS} rows={faults} empty="" />
    </Card>
  );
}
