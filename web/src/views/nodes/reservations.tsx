// Lists, creates and deletes reservations.
import { request } from "../../api/connection";
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { may } from "../../api/session";
import { Action } from "../../parts/action";
import { type Column, date, MINOR, text } from "../../parts/column";
import { Field, type Values } from "../../parts/form";
import { now } from "../../parts/format";
import { Badge, bounded, Card, Heading, Loaded } from "../../parts/layout";
import { Table } from "../../parts/table";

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
  return (
    <>
      <Heading title="Reservations">{may("manage_jobs") && <Reserve />}</Heading>
      <Card>
        <Loaded query={useReservations()}>
          {({ reservations }) => <Table columns={COLUMNS} rows={reservations} empty="There are no reservations." />}
        </Loaded>
      </Card>
    </>
  );
}

function State({ start_time, end_time }: Reservation) {
  if (now.value < start_time) return <Badge tone="grey" text="upcoming" />;
  return now.value < end_time ? <Badge tone="violet" text="active" /> : <Badge tone="grey" text="over" />;
}

function Delete({ name, node_list }: Reservation) {
  const run = () => request("DELETE", slurm(["reservation", name]));
  return (
    <Action verb="Delete" object={name} run={run} isDangerous>
      <p>Its nodes become available to all jobs: {bounded(node_list) || "it has none"}</p>
    </Action>
  );
}

function Reserve() {
  return (
    <Action verb="Reserve" object="nodes" run={reserve}>
      <div class="fields">
        <Field label="Name" name="name" required />
        <Field label="Nodes, or how many" name="nodes" required placeholder="n[1-4] or 4" />
        <Field label="Start, if not now" name="start" type="datetime-local" />
        <Field label="Minutes" name="duration" type="number" min={1} required defaultValue="60" />
        <Field label="Users" name="users" placeholder="alice,bob" />
        <Field label="Accounts" name="accounts" />
      </div>
      <Field label="For maintenance" name="MAINT" type="checkbox" />
      <Field label="Even if jobs still run then" name="IGNORE_JOBS" type="checkbox" />
    </Action>
  );
}

async function reserve({ name, nodes = "", start, duration, users, accounts, ...flags }: Values) {
  // The same request would change an existing reservation.
  const { reservations } = await request<Reservations>("GET", slurm("reservations"));
  if (reservations.some((it) => it.name === name)) throw new Error("A reservation with this name exists.");
  await request("POST", slurm("reservation"), {
    name,
    ...(/^\d+$/.test(nodes) ? { node_count: Number(nodes) } : { node_list: [nodes] }),
    start_time: Math.floor((start ? Date.parse(start) : Date.now()) / 1000),
    duration: Number(duration),
    users: users?.match(/[^,\s]+/g),
    accounts: accounts?.match(/[^,\s]+/g),
    flags: Object.keys(flags),
  });
}
