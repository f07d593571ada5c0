// The QOS and their limits.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, linked, MINOR, number, text } from "../../parts/column";
import { Card, Heading, Loaded } from "../../parts/layout";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { limitsText, type SetLimit } from "./limit-text";

interface Qos {
  name: string;
  description: string;
  priority: number;
  usage_factor: number;
  flags: string[];
  preempts: string[];
  limits: SetLimit[];
}

const COLUMNS: Column<Qos>[] = [
  linked(
    "Name",
    (qos) => qos.name,
    (qos) => link("jobs", { qos: qos.name }),
  ),
  text("Description", (qos) => qos.description, MINOR),
  number("Priority", (qos) => qos.priority),
  text("Usage factor", (qos) => qos.usage_factor, { ...MINOR, isNumber: true }),
  text("Limits", (qos) => limitsText(qos.limits)),
  text("Preempts", (qos) => qos.preempts.join(", "), MINOR),
  text("Flags", (qos) => qos.flags.join(", "), MINOR),
];

export function QosList() {
  const query = useQuery<{ qos: Qos[] }>(muster("qos"), "seldom");
  return (
    <>
      <Heading title="QOS" />
      <Card>
        <Loaded query={query}>{({ qos }) => <Table columns={COLUMNS} rows={qos} empty="There is no QOS." />}</Loaded>
      </Card>
    </>
  );
}
