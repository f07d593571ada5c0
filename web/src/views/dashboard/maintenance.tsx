// The maintenance in force, and the next one. The API lists only the reservations that the user may see.
import { duration, now, plural, time } from "../../parts/format";
import { NodeLinks } from "../../parts/links";
import { link } from "../../parts/route";
import { isMaintenance, type Reservation, useReservations } from "../nodes/reservations";

/** A longer host list is replaced by the number of its nodes. */
const LIST_CHARS_MAX = 60;

/** Both are shown, so that a long repair of one node does not hide the next maintenance of all. */
export function Maintenance() {
  const reservations = useReservations().data?.reservations ?? [];
  const all = reservations.filter((it) => isMaintenance(it) && it.end_time > now.value);
  const current = all.filter((it) => it.start_time <= now.value).sort((a, b) => b.node_count - a.node_count);
  const coming = all.filter((it) => it.start_time > now.value).sort((a, b) => a.start_time - b.start_time);
  if (!all.length) return null;
  const [largest] = current;
  const [next] = coming;
  return (
    <section class="stack" aria-label="Maintenance">
      {largest && (
        <p class="note amber">
          <b>Maintenance now:</b> until <time>{time(largest.end_time)}</time> ({timeTo(largest.end_time)} left)
          <Scope reservation={largest} others={current.length - 1} />
        </p>
      )}
      {next && (
        <p class="note violet">
          <b>Next maintenance:</b> <time>{time(next.start_time)}</time> (in {timeTo(next.start_time)}), for{" "}
          {duration(next.end_time - next.start_time)}
          <Scope reservation={next} others={coming.length - 1} />
        </p>
      )}
    </section>
  );
}

/** In whole minutes, so that the text does not change each second. */
const timeTo = (unixS: number) => duration(Math.ceil((unixS - now.value) / 60) * 60);

/** The end of the sentence: the nodes, and a link to the reservations. */
function Scope({ reservation: { name, node_list, node_count }, others }: { reservation: Reservation; others: number }) {
  const nodes = plural(node_count, "node");
  return (
    <>
      {node_list.length > LIST_CHARS_MAX ? (
        <>
          , on <a href={link("nodes", { by: "table", search: node_list })}>{nodes}</a>
        </>
      ) : (
        node_list && (
          <>
            , on {nodes}: <NodeLinks list={node_list} />
          </>
        )
      )}
      .{" "}
      <a href="#/reservations">
        Reservation <bdi>{name}</bdi>
        {others > 0 && ` and ${others} more`}
      </a>
    </>
  );
}
