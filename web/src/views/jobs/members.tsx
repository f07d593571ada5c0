// The tasks of an array, the components of a heterogeneous job, and the earlier attempts of a job.
import { muster, type Parameters } from "../../api/paths";
import { type Column, date, MINOR, number, text } from "../../parts/column";
import { filtersOf } from "../../parts/filters";
import { count, duration } from "../../parts/format";
import { Card } from "../../parts/layout";
import { JobLink, NodeLinks } from "../../parts/links";
import { PagedTable } from "../../parts/paged-table";
import { parameter, setParameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { JobState } from "./job";
import type { JobView, Member } from "./view";

const OF_RUN: Column<Member>[] = [
  text("State", (it) => it.state, { show: (it) => <JobState state={it.state} />, sort: "state", width: 8 }),
  text("Exit code", (it) => it.exit_code, { sort: "exit_code", width: 6 }),
  date("Start", (it) => (it.start_ms ?? 0) / 1000, { ...MINOR, sort: "start_ms" }),
  number("Elapsed", (it) => it.start_ms && it.elapsed_s, duration, { ...MINOR, sort: "elapsed_s", width: 6 }),
  text("Nodes or reason", (it) => it.reason || it.nodes, {
    ...MINOR,
    show: (it) => it.reason || (it.nodes && <NodeLinks list={it.nodes} />),
  }),
];
const COLUMNS = [
  text<Member>("Job", (it) => it.id, { show: (it) => <JobLink id={it.id} />, sort: "position", width: 9 }),
  ...OF_RUN,
];

/** A click on a state shows only its members. */
export function Members({ id, view }: { id: string; view: JobView }) {
  const path = (page: Parameters) => muster(["job", id], { filter: filtersOf({ state: "state=" }), ...page });
  const toggle = (state: string) => setParameter("state", parameter("state") === state ? "" : state);
  return (
    <Card title={view.kind === "array" ? "Tasks of the array" : "Components"}>
      <div class="row">
        {Object.entries(view.counts).map(([state, members]) => (
          <button
            class={parameter("state") === state ? "primary blue" : ""}
            aria-pressed={parameter("state") === state}
            onClick={() => toggle(state)}
          >
            <JobState state={state} /> <b>{count(members)}</b>
          </button>
        ))}
      </div>
      <PagedTable
        path={path}
        columns={COLUMNS}
        defaultOrder="position"
        unique="position"
        command={`sacct --jobs=${id} --allocations --parsable2`}
        empty="None is in this state."
      />
    </Card>
  );
}

export function Attempts({ earlier }: { earlier: Member[] }) {
  if (!earlier.length) return null;
  return (
    <Card title="Earlier attempts">
      <Table columns={OF_RUN} rows={earlier} empty="" />
    </Card>
  );
}
