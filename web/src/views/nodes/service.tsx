// Changes a list of nodes. A node that has a reason is changed only if the user has chosen that reason in the dialog.
import { request } from "../../api/connection";
import { muster, slurm } from "../../api/paths";
import type { Values } from "../../parts/form";
import { byReason, type Holders, holdersPath, type NamedNode, namesOf } from "./holders";

export type Change = "DRAIN" | "DOWN" | "RESUME" | "REBOOT";

/** Begins the name of a field that chooses the nodes with a reason. */
export const CHOSEN = "chosen:";

/** Returns a remark about the nodes that were skipped. */
export async function changeNodes(change: Change, list: string, values: Values) {
  if (values.unlisted) return send(change, list, values);
  // A node may have got a reason since the dialog has shown it.
  const { nodes } = await request<Holders>("GET", holdersPath(list));
  if (nodes.length === 1 || !byReason(nodes).size) return send(change, list, values);
  const isChosen = (node: NamedNode) => (node.reason ? CHOSEN + node.reason in values : change !== "RESUME");
  const chosen = nodes.filter(isChosen);
  if (!chosen.length) throw new Error("No node would change. Choose at least one reason.");
  await send(change, namesOf(chosen), values);
  const skipped = nodes.filter((it) => it.reason && !isChosen(it));
  return skipped.length ? `Skipped, and still out of service: ${namesOf(skipped)}.` : undefined;
}

async function send(change: Change, nodes: string, { reason, asap }: Values) {
  if (change === "REBOOT") await request("POST", muster("nodes/reboot"), { nodes, reason, asap: Boolean(asap) });
  else await request("POST", slurm("nodes"), { name: [nodes], state: [change], reason });
}
