// Hold, release, requeue and cancel.
import { request } from "../../api/connection";
import { slurm } from "../../api/paths";
import { Action } from "../../parts/action";
import { AffectedMembers } from "./affected";
import { ACTIVE, isWaiting } from "./job";

export interface Refusal {
  step_id: string;
  error: { code: number; message: string };
}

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
  const cancelJob = async () => {
    const [refusal] = await cancel([id]);
    if (refusal) throw new Error(refusal.error.message);
  };
  return (
    <>
      {states.includes("PENDING") ? (
        <Action verb={isHeld ? "Release" : "Hold"} object={object} run={toggleHold}>
          A held job stays in the queue, and does not start until it is released.
          <AffectedMembers id={id} only={isWaiting} />
        </Action>
      ) : (
        states.includes("RUNNING") && (
          <Action verb="Requeue" object={object} run={requeue} isDangerous>
            Its processes end, and its script runs again from the beginning.
            <AffectedMembers id={id} />
          </Action>
        )
      )}
      {states.some((state) => ACTIVE.includes(state)) && (
        <Action verb="Cancel" object={object} run={cancelJob} isDangerous>
          Its processes end, and it leaves the queue.
          <AffectedMembers id={id} only={(job) => job.is_active} />
        </Action>
      )}
    </>
  );
}

/** Slurm's API answers 200 for a refused cancel, with the reason in `status`. */
export async function cancel(jobs: string[], job_state?: string[]) {
  return (await request<{ status: Refusal[] }>("DELETE", slurm("jobs"), { jobs, job_state })).status;
}
