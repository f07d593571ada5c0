// The findings of `muster doctor`.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR, text } from "../../parts/column";
import { capitalized, plural } from "../../parts/format";
import { Badge, Card, Heading, Loaded } from "../../parts/layout";
import { Table } from "../../parts/table";
import type { Tone } from "../../parts/theme";

interface Finding {
  check: string;
  level: string;
  hosts: string[];
  what: string;
  advice: string;
}

const NAMED_HOSTS_MAX = 4;
const TONES: Record<string, Tone> = { failed: "red", warning: "amber" };
const hostsOf = ({ hosts }: Finding) =>
  hosts.length > NAMED_HOSTS_MAX ? plural(hosts.length, "host") : hosts.join(", ");

const COLUMNS: Column<Finding>[] = [
  text("Result", (it) => it.level, { show: (it) => <Badge tone={TONES[it.level] ?? "green"} text={it.level} /> }),
  text("Check", (it) => capitalized(it.check), MINOR),
  text("Hosts", hostsOf, { show: (it) => <span title={it.hosts.join(" ")}>{hostsOf(it)}</span> }),
  text("Finding", (it) => it.what),
];
const WITH_ADVICE = [...COLUMNS, text<Finding>("To do", (it) => it.advice, MINOR)];

export function Doctor() {
  return (
    <>
      <Heading title="Doctor" />
      <Loaded query={useQuery<{ findings: Finding[] }>(muster("doctor"), "seldom")}>
        {({ findings }) => (
          <>
            <Card title="Problems" aside="The command muster doctor also looks up names and runs test jobs">
              <Table columns={WITH_ADVICE} rows={problems(findings)} empty="All checks pass." />
            </Card>
            <Card title="Passed">
              <Table columns={COLUMNS} rows={findings.filter((it) => it.level === "ok")} empty="No check passes." />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}

const problems = (all: Finding[]) => ["failed", "warning"].flatMap((level) => all.filter((it) => it.level === level));
