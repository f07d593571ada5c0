// Finds the drain that has taken a whole list of nodes out of service. Neither the age of a reason nor the number of
// its nodes shows that: nodes break before a drain and during it.
import { request } from "../../api/connection";
import { muster } from "../../api/paths";
import { sum } from "../../parts/format";
import type { NodeEvent } from "./faults";
import { byReason, type NamedNode } from "./holders";

/** Each reason costs a request. */
const REASONS_MAX = 8;

/** The reason of the command that has drained the last nodes in service, at least two. In doubt, there is none. */
export async function commonDrain(nodes: NamedNode[]): Promise<string | undefined> {
  const groups = [...byReason(nodes).values()];
  if (groups.length > REASONS_MAX || !nodes.every((it) => it.reason)) return undefined;
  const drainedAt = (ms?: number) =>
    groups.find((all) => all.every((it) => it.is_drained && it.reason_ms === ms))?.[0]?.reason;
  if (groups.length === 1) return drainedAt(nodes[0]?.reason_ms);
  const starts = await Promise.all(groups.map(outSinceMs));
  const lastMs = Math.max(...starts);
  const lastGroups = groups.filter((_, at) => starts[at] === lastMs);
  return sum(lastGroups, (it) => it.length) > 1 ? drainedAt(lastMs) : undefined;
}

/** Since when the first node has been out of service, whatever its reasons were. Infinity: unknown. */
async function outSinceMs([node]: NamedNode[]) {
  const { events } = await request<{ events: NodeEvent[] }>("GET", muster(["node", node?.name ?? "", "events"]));
  let sinceMs = Infinity;
  for (const event of events) {
    if ((event.end_ms ?? Infinity) >= sinceMs) sinceMs = event.start_ms;
  }
  return sinceMs;
}
