// Reservations, running jobs and planned jobs on one axis of time.
import { useComputed } from "@preact/signals";
import { muster, type Parameters } from "../../api/paths";
import { type Column, MINOR, text } from "../../parts/column";
import { Search, Select, Tabs } from "../../parts/filters";
import { clock, dateOf, day, now, sum, time } from "../../parts/format";
import { Card, Heading, Loaded } from "../../parts/layout";
import { PagedTable } from "../../parts/paged-table";
import { parameter } from "../../parts/route";
import { Table } from "../../parts/table";
import { useGpuPresence } from "../nodes/node";
import { isMaintenance, type Reservation, useReservations } from "../nodes/reservations";
import { COLUMNS, isWaiting, type Job, JOB_FIELDS, jobFilters } from "./job";
import { OwnerTabs } from "./list";

/** UNIX seconds. */
interface Span {
  start: number;
  end: number;
}

interface Bar extends Span {
  label: string;
  style: string;
}

type TimedJob = Job & { maintenances: string[] };

const RESERVED = { label: "Reserved", style: "violet" };
const MAINTENANCE = { label: "Maintenance", style: "red" };
/** The axis has six parts, and the first is the past. style/views.css draws their lines. */
const PARTS = 6;

export function Timeline() {
  const minute = useComputed(() => Math.floor(now.value / 60) * 60).value;
  const partS = (([2, 48, 144].find((hours) => hours === Number(parameter("hours"))) ?? 12) * 3600) / PARTS;
  const axis = { start: minute - partS, end: minute + (PARTS - 1) * partS };
  const filters = { ...jobFilters(), states: parameter("state") || "RUNNING,PENDING", filter: "start_time>0" };
  const path = (page: Parameters) => muster("jobs", { fields: `${JOB_FIELDS},maintenances`, ...filters, ...page });
  const gpus = useGpuPresence(parameter("partition"));
  const sizes = gpus === "present" || gpus === "unknown" ? [COLUMNS.gpus, COLUMNS.cpus] : [COLUMNS.cpus];
  const details = [{ ...COLUMNS.name, ...MINOR, width: 10 }, COLUMNS.user, ...sizes];
  const jobColumns: Column<TimedJob>[] = [COLUMNS.id, ...details, barColumn(axis, jobBar)];
  // The axes of both tables begin at the same place.
  const reservationColumns: Column<Reservation>[] = [
    text("Name", (it) => it.name, { width: COLUMNS.id.width }),
    text("Nodes", (it) => it.node_list, { ...MINOR, width: sum(details, (it) => it.width ?? 0) }),
    barColumn(axis, (it) => ({
      start: it.start_time,
      end: it.end_time,
      ...(isMaintenance(it) ? MAINTENANCE : RESERVED),
    })),
  ];
  return (
    <div class="stack timeline">
      <Heading title="Timeline">
        <Search name="partition" label="Partition" />
        <Select
          name="state"
          label="State"
          options={[
            ["", "Running and planned"],
            ["PENDING", "Only planned"],
          ]}
        />
        <OwnerTabs />
        <Tabs
          name="hours"
          label="Span"
          options={[
            ["2", "2 h"],
            ["", "12 h"],
            ["48", "2 days"],
            ["144", "6 days"],
          ]}
        />
      </Heading>
      <Card title="Reservations">
        <Loaded query={useReservations()}>
          {({ reservations }) => (
            <Table columns={reservationColumns} rows={reservations} empty="There are no reservations." />
          )}
        </Loaded>
      </Card>
      <Card title="Running and planned jobs" aside="A bar ends at the job's time limit">
        <PagedTable
          path={path}
          columns={jobColumns}
          defaultOrder="start_time"
          command="squeue --start"
          empty="No job runs or has a planned start."
        />
      </Card>
    </div>
  );
}

function jobBar(job: TimedJob): Bar {
  const span = { start: job.start_time ?? 0, end: job.end_time || Infinity };
  if (isWaiting(job)) return { ...span, label: "Planned", style: "amber planned" };
  if (job.maintenances.length) return { ...span, label: `Hit by ${job.maintenances.join(", ")}`, style: "red" };
  return { ...span, label: "Running", style: "blue" };
}

function barColumn<T>(axis: Span, barOf: (row: T) => Bar): Column<T> {
  const length = axis.end - axis.start;
  const share = (seconds: number) => `${(100 * Math.max(0, seconds)) / length}%`;
  const tick = (at: number) =>
    at === 1 ? "now" : (length / PARTS < 86400 ? clock : day)(axis.start + (at * length) / PARTS);
  const value = (row: T) =>
    [barOf(row).start, barOf(row).end].map((it) => dateOf(it)?.toISOString() ?? "open").join(" to ");
  const show = (row: T) => {
    const { start, end, label, style } = barOf(row);
    const place = { left: share(start - axis.start), right: share(axis.end - end) };
    return (
      <div class="track" title={`${label}: ${time(start)} to ${time(end)}`}>
        {start < axis.end ? (
          <span class={style} style={place}>
            {label}
          </span>
        ) : (
          <small>{time(start)} →</small>
        )}
      </div>
    );
  };
  const header = (
    <span class="axis">
      {Array.from({ length: PARTS }, (_, at) => (
        <span>{tick(at)}</span>
      ))}
    </span>
  );
  return { title: "Time", unit: "UTC", header, value, show };
}
