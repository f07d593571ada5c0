// In the lists of jobs, an account includes its sub-accounts.
import { slurmdb } from "../../api/paths";
import { useQuery } from "../../api/query";
import { parameter } from "../../parts/route";

interface Account {
  account: string;
  parent_account: string;
}

/** The API takes at most this many alternatives in a filter. */
const ALTERNATIVES_MAX = 256;
const ACCOUNTS = slurmdb("associations", { fields: "account,parent_account", filter: "user=" });

/** The API's filter for the parameter `account`, and a remark if it has to leave the sub-accounts out. */
export function useAccountFilter() {
  const chosen = parameter("account");
  const query = useQuery<{ associations: Account[] }>(chosen !== "" && ACCOUNTS, "seldom");
  if (!chosen) return { filter: [] };
  const names = new Set(chosen.split("|").filter(Boolean));
  // The loop also visits the names that it adds.
  for (const name of names) {
    for (const it of query.data?.associations ?? []) if (it.parent_account === name) names.add(it.account);
    if (names.size > ALTERNATIVES_MAX)
      return {
        filter: [`account=${chosen}`],
        remark: <span class="muted">Without sub-accounts: {chosen} has too many.</span>,
      };
  }
  return { filter: [`account=${[...names].join("|")}`] };
}
