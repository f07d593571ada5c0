// Slurm's trackable resources in plain words.
import { capitalized, energy, mebibytes, plural } from "./format";

const NOUNS: Record<string, string> = { cpu: "CPU", node: "node", billing: "billing unit" };
const NAMES: Record<string, string> = { mem: "Memory", energy: "Energy", node: "Nodes", billing: "Billing units" };
const UNITS: Record<string, string> = { mem: "MiB", energy: "Watt" };

/** The others are only measured for steps, so no account has usage of them. */
export const isAccounted = (tres: string) => !/^(pages$|vmem$|fs\/|ic\/|gres\/gpu(mem|util)$)/.test(tres);

/** A heading, such as "GPUs". */
export const resourceName = (tres: string) => NAMES[tres] ?? `${nounOf(tres)}s`;

/** The unit of a resource times time, such as "CPU hours". */
export const hoursOf = (tres: string) => `${UNITS[tres] ?? (tres in NAMES ? capitalized(tres) : nounOf(tres))} hours`;

/** "cpu=4,mem=4G,node=1,billing=4" gives "4 CPUs, 4 GiB of memory, 1 node". */
export function resourcesText(list: string) {
  const amounts = new Map([...list.matchAll(/([^,=]+)=([^,]+)/g)].map(([, tres = "", amount = ""]) => [tres, amount]));
  if (amounts.get("billing") === amounts.get("cpu")) amounts.delete("billing");
  // The sum of all types is left out if one type has all of it.
  for (const [tres, amount] of [...amounts]) {
    const [untyped = "", type] = tres.split(":");
    if (type && amounts.get(untyped) === amount) amounts.delete(untyped);
  }
  return [...amounts].map(([tres, amount]) => amountText(tres, amount)).join(", ");
}

/** "4G" gives 4096. */
function mibOf(size: string) {
  const [, amount, unit = "M"] = /^([\d.]+)([KMGTP])?/.exec(size) ?? [];
  return amount ? Number(amount) * 1024 ** ("KMGTP".indexOf(unit) - 1) : null;
}

function amountText(tres: string, amount: string) {
  if (tres === "mem") return `${mebibytes(mibOf(amount))} of memory`;
  if (tres === "energy") return energy(Number(amount));
  return isNaN(Number(amount)) ? `${amount} ${nounOf(tres)}s` : plural(Number(amount), nounOf(tres));
}

function nounOf(tres: string) {
  const [, kind, name, type = ""] = /^(gres|license)\/([^:]+):?(.*)/.exec(tres) ?? [];
  if (kind === "license") return `${name} license`;
  if (kind === "gres") return `${type} ${name === "gpu" ? "GPU" : `${name} unit`}`.trim();
  return NOUNS[tres] ?? `${tres} unit`;
}
