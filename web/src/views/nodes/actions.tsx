// Drain, resume, set down, reboot and fence.
import { request } from "../../api/connection";
import { muster, slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { Action } from "../../parts/action";
import { Field, type Values } from "../../parts/form";
import { Loaded } from "../../parts/layout";

interface Plan {
  obstacle: string | null;
  steps: { level: number; agent: string; parameters: string }[];
}

const Reason = () => <Field label="Reason" name="reason" required />;

/** Without `name`, each dialog asks for a host list. */
export function NodeActions({ name }: { name?: string }) {
  const object = name ?? "nodes";
  const which = !name && <Field label="Nodes" name="nodes" required placeholder="n[1-4],gpu7" />;
  const set =
    (state: string) =>
    ({ nodes = name, reason }: Values) =>
      request("POST", slurm("nodes"), { name: [nodes], state: [state], reason });
  const reboot = ({ nodes = name, reason, asap }: Values) =>
    request("POST", muster("nodes/reboot"), { nodes, reason, asap: Boolean(asap) });
  return (
    <>
      <Action verb="Drain" object={object} run={set("DRAIN")}>
        Running jobs continue, and no new job starts.{which}
        <Reason />
      </Action>
      <Action verb="Resume" object={object} run={set("RESUME")}>
        Jobs can start again.{which}
      </Action>
      <Action verb="Reboot" object={object} run={reboot} isDangerous>
        A node reboots when its jobs have ended.{which}
        <Reason />
        <Field label="Start no new job until then" name="asap" type="checkbox" defaultChecked />
      </Action>
      <Action verb="Set down" object={object} run={set("DOWN")} isDangerous>
        Running jobs end or are requeued.{which}
        <Reason />
      </Action>
    </>
  );
}

export function FenceAction({ name }: { name: string }) {
  const fence = async ({ confirmation, reason }: Values) => {
    if (confirmation !== name) throw new Error(`That is not the name of this node. Type ${name}.`);
    await request("POST", muster(["fence", name]), { why: reason });
  };
  return (
    <Action verb="Fence" object={name} run={fence} isDangerous>
      This cuts the node's power, without a shutdown. The node must be down.
      <FencePlan name={name} />
      <Reason />
      <Field label={`Type ${name} to confirm`} name="confirmation" required />
    </Action>
  );
}

function FencePlan({ name }: { name: string }) {
  return (
    <Loaded query={useQuery<Plan>(muster(["fence", name, "plan"]), "seldom")}>
      {({ obstacle, steps }) => (
        <>
          {obstacle && <p class="note amber">{obstacle}</p>}
          {steps.map((step) => (
            <pre>{`Level ${step.level}: ${step.agent} ${step.parameters}`}</pre>
          ))}
        </>
      )}
    </Loaded>
  );
}
