// Fences and their proof.
import { request } from "../../api/connection";
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { Action } from "../../parts/action";
import { type Column, date, linked, MINOR, text } from "../../parts/column";
import { Field, type Values } from "../../parts/form";
import { duration } from "../../parts/format";
import { Badge, Card, Facts, Heading, Loaded } from "../../parts/layout";
import { NodeLinks } from "../../parts/links";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import type { Tone } from "../../parts/theme";

interface Fence {
  node: string;
  state: string;
  requested_ms: number;
  off_ms: number;
  ended_ms: number;
  by: string;
  why: string;
  latest: string;
}

export interface Fencing {
  configured: boolean;
  proof: string;
  auto: boolean;
  started: number;
  max_fences: number;
  window_s: number;
  lost: string;
  fences: Fence[];
}

const TONES: Record<string, Tone> = { off: "green", "proven otherwise": "green", cancelled: "grey", failing: "red" };
const COLUMNS: Column<Fence>[] = [
  linked(
    "Node",
    (it) => it.node,
    (it) => link(["nodes", it.node]),
  ),
  text("State", (it) => it.state, { show: (it) => <Badge tone={TONES[it.state] ?? "amber"} text={it.state} /> }),
  date("Requested", (it) => it.requested_ms / 1000, MINOR),
  text("By", (it) => it.by, MINOR),
  text("Reason", (it) => it.why, MINOR),
  date("Proven off", (it) => it.off_ms / 1000, MINOR),
  text("Proof or last answer", (it) => it.latest),
  { title: "Actions", show: (it) => !it.ended_ms && <Cancel {...it} /> },
];

export function Fences() {
  return (
    <>
      <Heading title="Fences" />
      <Loaded query={useQuery<Fencing>(muster("fences", { history: true, sort: "-id" }), "often")}>
        {(it) => (
          <>
            {it.lost && (
              <p class="note amber">
                The jobs of a lost node may still run there. They keep their resources until the node returns, or is
                proven to be off. Open the node to fence it, or to confirm that it is off.
              </p>
            )}
            <Card title="Policy">
              <Facts
                of={{
                  "Automatic fencing": it.configured ? (it.auto ? "On" : "Off") : "Not configured",
                  "Proof of death": it.proof,
                  "Storm guard":
                    it.configured && `${it.started} of ${it.max_fences} fences within ${duration(it.window_s)}`,
                  "Lost nodes": it.lost ? <NodeLinks list={it.lost} /> : "None",
                }}
              />
            </Card>
            <Card>
              <Table columns={COLUMNS} rows={it.fences} empty="No node has been fenced." />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}

function Cancel({ node }: Fence) {
  const run = ({ why }: Values) => request("DELETE", muster(["fence", node], { why }));
  return (
    <Action verb="Cancel" object={`the fence of ${node}`} run={run}>
      <Field label="Reason" name="why" required />
    </Action>
  );
}
