// The limits of an association or a QOS, under the names that sacctmgr gives them.
import { count, mebibytes, minutes } from "../../parts/format";

type Limit = number | null | undefined | { type: string; name: string; count: number }[];

/** `paths` says where the API has each limit in `record`. Limits that are not set are left out. */
export function limitsOf(record: object, paths: Record<string, string>): string {
  const find = (path: string) =>
    path.split(".").reduce<unknown>((it, key) => (it as Record<string, unknown> | undefined)?.[key], record);
  return Object.entries(paths)
    .flatMap(([name, path]) => describe(name, find(path) as Limit))
    .join(" · ");
}

const UNITS: Record<string, string> = { cpu: "CPU", mem: "MiB", energy: "Watt", "gres/gpu": "GPU", gpu: "GPU" };

/** The unit of a resource times time, such as "CPU hours". */
export const hoursOf = (tres: string) => `${UNITS[tres] ?? tres} hours`;

export function amount(limit: string, tres: string | null, value: number | null) {
  if (limit.includes("Wall")) return minutes(value);
  if (limit.includes("Mins") && tres && value !== null) return `${count(value / 60)} ${hoursOf(tres)}`;
  return tres === "mem" ? mebibytes(value) : count(value);
}

function describe(name: string, limit: Limit): string[] {
  if (limit == null || limit === Infinity) return [];
  if (typeof limit === "number") return [`${name} ${amount(name, null, limit)}`];
  const amounts = limit.map((it) => `${it.name || it.type}=${amount(name, it.name || it.type, it.count)}`);
  return amounts.length ? [`${name} ${amounts.join(", ")}`] : [];
}
