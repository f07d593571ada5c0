// Lists, creates and deletes reservations.
import { useState } from "preact/hooks";
import { request } from "../../api/connection";
import { muster, slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { may } from "../../api/session";
import { Action } from "../../parts/action";
import { type Column, date, MINOR, text } from "../../parts/column";
import { ERRORS, Field, type Values, valuesOf } from "../../parts/form";
import { count, now } from "../../parts/format";
import { Badge, bounded, Card, Heading, Loaded } from "../../parts/layout";
import { JobLink } from "../../parts/links";
import { Table } from "../../parts/table";
import { type HitJob, JobsInTheWay, useHitJobs } from "./maintenance-jobs";

export interface Reservation {
  name: string;
  node_list: string;
  node_count: number;
  start_time: number;
  end_time: number;
  users: string;
  accounts: string;
  flags: string[];
}

type Reservations = { reservations: Reservation[] };

export const useReservations = () => useQuery<Reservations>(slurm("reservations"), "often");
export const isMaintenance = (it: Reservation) => it.flags.includes("MAINT");

const COLUMNS: Column<Reservation>[] = [
  text("Name", (it) => it.name),
  { title: "State", show: (it) => <State {...it} />, ...MINOR },
  text("Nodes", (it) => it.node_list),
  date("Start", (it) => it.start_time),
  date("End", (it) => it.end_time),
  text("Users", (it) => it.users, MINOR),
  text("Accounts", (it) => it.accounts, MINOR),
  text("Flags", (it) => it.flags.join(", "), MINOR),
  { title: "Actions", show: (it) => may("manage_jobs") && <Delete {...it} />, isNumber: true },
];

export function Reservations() {
  const query = useReservations();
  const maintenances = query.data?.reservations.filter(isMaintenance) ?? [];
  return (
    <>
      <Heading title="Reservations">{may("manage_jobs") && <Reserve />}</Heading>
      <Card>
        <Loaded query={query}>
          {({ reservations }) => <Table columns={COLUMNS} rows={reservations} empty="There are no reservations." />}
        </Loaded>
      </Card>
      {maintenances.length > 0 && <HitJobs maintenances={maintenances} />}
    </>
  );
}

function HitJobs({ maintenances }: { maintenances: Reservation[] }) {
  const linksTo = (jobs: HitJob[]) => jobs.map(({ id }, at) => [at ? ", " : "", <JobLink id={id} />]);
  return (
    <Card title="Jobs that reach into a maintenance" aside="Of those that you may see">
      <Loaded query={useHitJobs()}>
        {({ jobs, page }) => (
          <>
            {maintenances.map(({ name }) => {
              const own = jobs.filter((job) => job.maintenances.includes(name));
              return (
                <p class={own.length ? "note amber" : "note grey"}>
                  <bdi>{name}</bdi>: {own.length ? linksTo(own) : "none"}
                </p>
              );
            })}
            {page.total > jobs.length && <small>The Timeline has the other {count(page.total - jobs.length)}.</small>}
          </>
        )}
      </Loaded>
    </Card>
  );
}

function State({ start_time, end_time }: Reservation) {
  if (now.value < start_time) return <Badge tone="grey" text="upcoming" />;
  return now.value < end_time ? <Badge tone="violet" text="active" /> : <Badge tone="grey" text="over" />;
}

function Delete({ name, node_list }: Reservation) {
  const run = () => request("DELETE", muster("reservation"), { name });
  return (
    <Action verb="Delete" object={name} run={run} isDangerous>
      <p>Its nodes become available to all jobs: {bounded(node_list) || "it has none"}</p>
    </Action>
  );
}

const Reserve = () => (
  <Action verb="Reserve" object="nodes" run={reserve}>
    <ReservationFields />
  </Action>
);

const isCount = (nodes: string) => /^\d+$/.test(nodes);

function ReservationFields() {
  const [{ nodes = "", start, IGNORE_JOBS }, setValues] = useState<Values>({});
  const [openedS] = useState(Math.floor(now.peek()));
  const onInput = ({ target }: Event) => {
    const { form } = target as HTMLInputElement;
    if (form) setValues(valuesOf(form));
  };
  const list = nodes.trim();
  return (
    <div class="stack" onInput={onInput}>
      <div class="fields">
        <Field label="Name" name="name" required errors={ERRORS.name} />
        <Field label="Nodes, or how many" name="nodes" required placeholder="n[1-4] or 4" errors={ERRORS.nodes} />
        <Field label="Start, if not now" name="start" type="datetime-local" errors={ERRORS.start} />
        <Field label="Minutes" name="duration" type="number" min={1} required defaultValue="60" />
        <Field label="Users" name="users" placeholder="alice,bob" errors={ERRORS.users} />
        <Field label="Accounts" name="accounts" errors={ERRORS.account} />
      </div>
      <Field label="For maintenance" name="MAINT" type="checkbox" />
      {list && !isCount(list) && <JobsInTheWay nodes={list} start={start ? Date.parse(start) / 1000 : openedS} />}
      {isCount(list) && IGNORE_JOBS && (
        <p class="note amber">Name the nodes to see which jobs may still run on them.</p>
      )}
      <Field label="Even if jobs still run then" name="IGNORE_JOBS" type="checkbox" />
    </div>
  );
}

async function reserve({ name, nodes = "", start, duration, users, accounts, ...flags }: Values) {
  // The same request would change an existing reservation.
  const { reservations } = await request<Reservations>("GET", slurm("reservations"));
  if (reservations.some((it) => it.name === name)) throw new Error("A reservation with this name exists.");
  await request("POST", slurm("reservation"), {
    name,
    ...(isCount(nodes.trim()) ? { node_count: Number(nodes) } : { node_list: [nodes.trim()] }),
    start_time: Math.floor((start ? Date.parse(start) : Date.now()) / 1000),
    duration: Number(duration),
    users: users?.match(/[^,\s]+/g),
    accounts: accounts?.match(/[^,\s]+/g),
    flags: Object.keys(flags),
  });
}
