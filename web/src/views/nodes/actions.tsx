// Drain, resume, set down, reboot, fence, and the confirmation that a lost node is off.
import { request } from "../../api/connection";
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { Action } from "../../parts/action";
import { Field, type Values } from "../../parts/form";
import { Loaded } from "../../parts/layout";
import { Preview } from "./preview";
import { type Change, changeNodes } from "./service";

interface Plan {
  obstacle: string | null;
  steps: { level: number; agent: string; parameters: string }[];
}

const Reason = () => <Field label="Reason" name="reason" required />;

interface NodesProps {
  /** A node, or the host list of a rack. Without it, each dialog asks for a host list. */
  name?: string;
  object?: string;
  canResume: boolean;
}

export function DrainActions({ name, object = name ?? "nodes", canResume }: NodesProps) {
  return (
    <>
      <Action verb="Drain" object={object} run={changing("DRAIN", name)}>
        Running jobs continue, and no new job starts.
        <Preview list={name} change="DRAIN" />
        <Reason />
      </Action>
      {canResume && (
        <Action verb="Resume" object={object} run={changing("RESUME", name)}>
          Jobs can start again.
          <Preview list={name} change="RESUME" />
        </Action>
      )}
    </>
  );
}

export function NodeActions({ name, object = name ?? "nodes", canResume }: NodesProps) {
  return (
    <>
      <DrainActions name={name} canResume={canResume} />
      <Action verb="Reboot" object={object} run={changing("REBOOT", name)} isDangerous>
        A node reboots when its jobs have ended.
        <Preview list={name} change="REBOOT" />
        <Reason />
        <Field label="Start no new job until then" name="asap" type="checkbox" defaultChecked />
      </Action>
      <Action verb="Set down" object={object} run={changing("DOWN", name)} isDangerous>
        Running jobs end or are requeued.
        <Preview list={name} change="DOWN" />
        <Reason />
      </Action>
    </>
  );
}

function changing(change: Change, name = "") {
  return (values: Values) => changeNodes(change, values.nodes?.trim() ?? name, values);
}

const Confirmation = ({ name }: { name: string }) => (
  <Field label={`Type ${name} to confirm`} name="confirmation" required />
);

function checkConfirmation(confirmation: string | undefined, name: string) {
  if (confirmation !== name) throw new Error(`That is not the name of this node. Type ${name}.`);
}

export function ConfirmDeadAction({ name }: { name: string }) {
  const confirm = async ({ confirmation, reason }: Values) => {
    checkConfirmation(confirmation, name);
    await request("POST", muster(["node", name, "confirm-dead"]), { why: reason });
  };
  return (
    <Action verb="Release the jobs" object={`of ${name}`} run={confirm} isDangerous>
      Do this only if you know that the node is off. If its jobs still run, they then run twice.
      <Field label="How you know" name="reason" required />
      <Confirmation name={name} />
    </Action>
  );
}

export function FenceAction({ name }: { name: string }) {
  const fence = async ({ confirmation, reason }: Values) => {
    checkConfirmation(confirmation, name);
    await request("POST", muster(["fence", name]), { why: reason });
  };
  return (
    <Action verb="Fence" object={name} run={fence} isDangerous>
      This cuts the node's power, without a shutdown. The node must be down.
      <FencePlan name={name} />
      <Reason />
      <Confirmation name={name} />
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
