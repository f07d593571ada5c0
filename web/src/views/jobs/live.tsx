// Adds the running steps of a job to its use, or says why they are missing.
import { messageOf } from "../../api/answer";
import { muster } from "../../api/paths";
import { type Refresh, useQuery } from "../../api/query";

export interface UsageProps {
  id: string;
  isActive: boolean;
  mayCancel: boolean;
  isOwn: boolean;
}

/** Why the figures lack the running steps. A tile without a figure shows `word`. */
interface Gap {
  word: string;
  why?: string;
}

const NOT_ALLOWED: Gap = { word: "Not allowed", why: "Only users who may cancel this job see its running steps." };

/** Until the nodes answer, or if they cannot be asked, the controller's own record shows. */
export function useLive<T>({ id, isActive, mayCancel }: UsageProps, subject: string, refresh: Refresh) {
  const live = useQuery<T>(isActive && mayCancel && muster(["job", id, subject], { live: true }), refresh);
  const recorded = useQuery<T>(!live.data && muster(["job", id, subject]), refresh);
  const gap = isActive && !live.data ? gapOf(mayCancel, live.error) : undefined;
  return { query: live.data ? live : recorded, isLive: !!live.data, gap };
}

export const GapNote = ({ gap }: { gap?: Gap }) =>
  gap?.why ? <p class="note grey">The figures count only the steps that have ended. {gap.why}</p> : null;

function gapOf(mayCancel: boolean, error: unknown): Gap {
  if (!mayCancel) return NOT_ALLOWED;
  return error ? { word: "No answer", why: messageOf(error) } : { word: "Asking the nodes…" };
}
