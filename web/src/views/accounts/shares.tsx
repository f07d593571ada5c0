// Fair share, as sshare shows it.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR } from "../../parts/column";
import { NONE, percent } from "../../parts/format";
import { Meter } from "../../parts/layout";

/** `id` is that of the association. */
export interface Share {
  id: number;
  account: string;
  user: string;
  partition: string;
  /** A number or "parent". The root has none. */
  shares: string;
  norm_shares: number | null;
  effective_usage: number;
  fair_share: number | null;
}

export const useShares = (users?: string) => useQuery<{ shares: Share[] }>(muster("shares", { users }), "seldom");

export function shareColumns<T>(shareOf: (row: T) => Share | undefined): Column<T>[] {
  const factor = (it?: Share) =>
    it?.user && <Meter part={it.fair_share} text={it.fair_share?.toFixed(2)} tone="green" />;
  const style = { isNumber: true, width: 4 };
  // Both are parts of the account above, which root does not have.
  const part = (row: T, field: "norm_shares" | "effective_usage") =>
    percent(shareOf(row)?.shares ? shareOf(row)?.[field] : null);
  return [
    { title: "Shares", show: (row) => shareOf(row)?.shares || NONE, ...style, ...MINOR },
    { title: "Entitled, of parent", show: (row) => part(row, "norm_shares"), ...style, width: 7.5 },
    { title: "Used, of parent", show: (row) => part(row, "effective_usage"), ...style, width: 6.5 },
    { title: "Fair-share factor", show: (row) => factor(shareOf(row)), width: 8 },
  ];
}
