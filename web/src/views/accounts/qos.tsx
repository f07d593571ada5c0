// The QOS and their limits.
import { slurmdb } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, linked, MINOR, number, text } from "../../parts/column";
import { Card, Heading, Loaded } from "../../parts/layout";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { limitsOf } from "./limit-text";

interface Qos {
  name: string;
  description: string;
  priority: number | null;
  usage_factor: number | null;
  flags: string[];
  preempt: { list: string[] };
  limits: object;
}

const LIMITS = {
  GrpJobs: "max.active_jobs.count",
  GrpSubmit: "max.jobs.count",
  GrpTRES: "max.tres.total",
  GrpTRESMins: "max.tres.minutes.total",
  GrpTRESRunMins: "max.tres.minutes.per.qos",
  GrpWall: "max.wall_clock.per.qos",
  MaxWall: "max.wall_clock.per.job",
  MaxTRES: "max.tres.per.job",
  MaxTRESMins: "max.tres.minutes.per.job",
  MaxTRESPerNode: "max.tres.per.node",
  MaxTRESPerUser: "max.tres.per.user",
  MaxTRESPerAccount: "max.tres.per.account",
  MaxJobsPerUser: "max.jobs.active_jobs.per.user",
  MaxJobsPerAccount: "max.jobs.active_jobs.per.account",
  MaxSubmitPerUser: "max.jobs.per.user",
  MaxSubmitPerAccount: "max.jobs.per.account",
  MinTRES: "min.tres.per.job",
};

const COLUMNS: Column<Qos>[] = [
  linked(
    "Name",
    (qos) => qos.name,
    (qos) => link("jobs", { qos: qos.name }),
  ),
  text("Description", (qos) => qos.description, MINOR),
  number("Priority", (qos) => qos.priority),
  text("Usage factor", (qos) => qos.usage_factor, { ...MINOR, isNumber: true }),
  text("Limits", (qos) => limitsOf(qos.limits, LIMITS)),
  text("Preempts", (qos) => qos.preempt.list.join(", "), MINOR),
  text("Flags", (qos) => qos.flags.join(", "), MINOR),
];

export function QosList() {
  const query = useQuery<{ qos: Qos[] }>(slurmdb("qos"), "seldom");
  return (
    <>
      <Heading title="QOS" />
      <Card>
        <Loaded query={query}>{({ qos }) => <Table columns={COLUMNS} rows={qos} empty="There is no QOS." />}</Loaded>
      </Card>
    </>
  );
}
