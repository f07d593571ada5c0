// The controllers: who leads, their lag and disk times, and the last changes of the leader.
import { controllerName, request } from "../../api/connection";
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { may } from "../../api/session";
import { Action } from "../../parts/action";
import { type Column, date, text } from "../../parts/column";
import { bytes, count } from "../../parts/format";
import { Badge, Card, Facts, Heading, Loaded } from "../../parts/layout";
import { Table } from "../../parts/table";
import type { Tone } from "../../parts/theme";

interface Replica {
  name: string;
  role: string;
  leader: boolean;
  lag: number | null;
  address: string;
  version: string;
  disk_free_bytes: number;
}

interface Durations {
  count: number;
  total_us: number;
  max_us: number;
}

interface LeaderChange {
  time_ms: number;
  term: number;
  leader: string;
  previous: string | null;
}

export interface Status {
  term: number | null;
  commit_index: number | null;
  feature_level: number | null;
  remarks: string[];
  findings: string[];
  replicas: Replica[];
  timings: { name: string; syncs: Durations; applies: Durations }[];
  leader_changes: LeaderChange[];
}

const TONES: Record<string, Tone> = { leader: "blue", follower: "green", learner: "amber" };
const COLUMNS: Column<LeaderChange>[] = [
  date("Time", (it) => it.time_ms / 1000),
  text("New leader", (it) => it.leader),
  text("Previous leader", (it) => it.previous),
  text("Term", (it) => it.term),
];

export const useStatus = () => useQuery<Status>(muster("status"), "often");

export function problemsOf({ replicas, findings }: Status): string[] {
  const failing = replicas.filter(({ role }) => !(role in TONES));
  return [...findings, ...failing.map(({ name, role }) => `Controller ${name}: ${role}`)];
}

const notesOf = ({ remarks, findings = remarks }: Status) => remarks.filter((remark) => !findings.includes(remark));

export function Controllers() {
  return (
    <>
      <Heading title="Controllers" />
      <Loaded query={useStatus()}>
        {(status) => (
          <>
            {problemsOf(status).map((problem) => (
              <p class="note red">{problem}</p>
            ))}
            {notesOf(status).map((remark) => (
              <p class="note grey">{remark}</p>
            ))}
            <div class="racks">
              {status.replicas.map((replica) => (
                <Controller key={replica.name} replica={replica} status={status} />
              ))}
            </div>
            <Card title="Replicated log">
              <Facts
                of={{
                  Term: count(status.term),
                  "Committed entries": count(status.commit_index),
                  "Feature level": status.feature_level,
                }}
              />
            </Card>
            <Card title="Changes of the leader" aside={`Since ${controllerName()} started`}>
              <Table columns={COLUMNS} rows={status.leader_changes} empty="The leader has not changed." />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}

function Controller({ replica, status }: { replica: Replica; status: Status }) {
  const { name, role } = replica;
  const { syncs, applies } = status.timings.find((it) => it.name === name) ?? {};
  const times = (it?: Durations) =>
    it?.count && `mean ${count(it.total_us / it.count / 1000)} ms, longest ${count(it.max_us / 1000)} ms`;
  const facts = {
    "Lag in entries": count(replica.lag),
    "Disk sync": times(syncs),
    Apply: times(applies),
    "Free disk": bytes(replica.disk_free_bytes || null),
    Address: replica.address,
    Version: replica.version,
  };
  const handOver = () => request("POST", muster("leader"), { to: name });
  return (
    <Card title={name} aside={<Badge tone={TONES[role] ?? "red"} text={role} />}>
      <Facts of={facts} />
      {may("manage_cluster") && role === "follower" && (
        <Action verb="Hand over leadership" object={`to ${name}`} run={handOver}>
          Jobs keep running. Changes wait until the new leader has taken over.
        </Action>
      )}
    </Card>
  );
}
