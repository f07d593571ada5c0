// Fair share, as sshare shows it.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR } from "../../parts/column";
import { count, percent } from "../../parts/format";
import { Meter } from "../../parts/layout";

/** `id` is that of the association. */
export interface Share {
  id: number;
  name: string;
  parent: string;
  partition: string;
  type: string[];
  shares: number | null;
  shares_normalized: number | null;
  effective_usage: number | null;
  fairshare: { factor: number | null };
}

export const useShares = (users?: string) =>
  useQuery<{ shares: { shares: Share[] } }>(slurm("shares", { users }), "seldom");
export const isOfUser = (share: Share) => share.type.includes("USER");

export function shareColumns<T>(shareOf: (row: T) => Share | undefined): Column<T>[] {
  const factor = (it?: Share) =>
    it && isOfUser(it) && <Meter part={it.fairshare.factor} text={it.fairshare.factor?.toFixed(2)} tone="green" />;
  const style = { isNumber: true, width: 5 };
  // Both are parts of the account above, which root does not have.
  const part = (row: T, field: "shares_normalized" | "effective_usage") =>
    percent(shareOf(row)?.parent ? shareOf(row)?.[field] : null);
  return [
    { title: "Shares", show: (row) => count(shareOf(row)?.shares), ...style, ...MINOR },
    { title: "Entitled, of parent", show: (row) => part(row, "shares_normalized"), ...style, width: 8 },
    { title: "Used, of parent", show: (row) => part(row, "effective_usage"), ...style, width: 7 },
    { title: "Fair-share factor", show: (row) => factor(shareOf(row)), width: 10 },
  ];
}
