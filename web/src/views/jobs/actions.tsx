// Hold, release, requeue and cancel.
import { request } from "../../api/connection";
import { slurm } from "../../api/paths";
import { Action } from "../../parts/action";
import { ACTIVE } from "./job";

/** `states` are those of all jobs that `id` names. */
export function JobActions({
  id,
  object,
  states,
  isHeld,
}: {
  id: string;
  object: string;
  states: string[];
  isHeld: boolean;
}) {
  const toggleHold = () => request("POST", slurm(["job", id]), { hold: !isHeld });
  const requeue = () => request("POST", slurm("jobs/requeue"), { jobs: [id] });
  return (
    <>
      {states.includes("PENDING") ? (
        <Action verb={isHeld ? "Release" : "Hold"} object={object} run={toggleHold}>
          A held job stays in the queue, and does not start until it is released.
        </Action>
      ) : (
        states.includes("RUNNING") && (
          <Action verb="Requeue" object={object} run={requeue} isDangerous>
            Its processes end, and its script runs again from the beginning.
          </Action>
        )
      )}
      {states.some((state) => ACTIVE.includes(state)) && (
        <Action verb="Cancel" object={object} run={() => cancel([id])} isDangerous>
          Its processes end, and it leaves the queue.
        </Action>
      )}
    </>
  );
}

/** Slurm's API answers 200 for a refused cancel, with the reason in `status`. */
export async function cancel(jobs: string[]) {
  const { status } = await request<{ status: { error: { message: string } }[] }>("DELETE", slurm("jobs"), { jobs });
  if (status[0]) throw new Error(status[0].error.message);
}
