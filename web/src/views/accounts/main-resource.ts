// The resource that usage is counted in, unless the user chooses another.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { useGpuPresence } from "../nodes/node";

export interface MainResource {
  tres: string;
  /** All resources that accounting counts. */
  tracked: string[];
  /** The site has GPUs, but accounting does not count them. */
  hasUntrackedGpus: boolean;
}

export const UNTRACKED_GPUS = "GPUs are not counted, because AccountingStorageTRES lacks gres/gpu.";
/** Every answer names the tracked resources. A period without usage costs the least. */
const TRACKED_PATH = muster("usage/tree", { since: 0, until: 1 });

/** GPUs if the site has them and accounting counts them, and CPUs otherwise. It is undefined while it loads. */
export function useMainResource(): MainResource | undefined {
  const presence = useGpuPresence();
  const tracked = useQuery<{ tracked_tres: string[] }>(TRACKED_PATH, "seldom");
  const names = tracked.data?.tracked_tres ?? [];
  const cpus = { tres: "cpu", tracked: names, hasUntrackedGpus: false };
  const tres = names.find((it) => it === "gres/gpu") ?? names.find((it) => it.startsWith("gres/gpu:"));
  // A site without GPUs may track them too. If the nodes are private, only recent usage shows that it has some.
  const usedPath = presence === "unknown" && tres !== undefined && muster("usage/tree", { tres });
  const used = useQuery<{ rows: unknown[] }>(usedPath, "seldom");
  if (presence === "absent") return cpus;
  if (presence === "loading") return undefined;
  if (!tracked.data) return tracked.error ? cpus : undefined;
  if (!tres) return { ...cpus, hasUntrackedGpus: presence === "present" };
  if (presence === "present" || used.data?.rows.length) return { ...cpus, tres };
  return used.data || used.error ? cpus : undefined;
}
