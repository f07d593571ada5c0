// The limits of an association or a QOS, in plain words. The API has the names of sacctmgr.
import { count, mebibytes, minutes } from "../../parts/format";
import { hoursOf, resourceName } from "../../parts/resources";

type Limit = number | null | undefined | { type: string; name: string; count: number }[];

/** `paths` says where the API has each limit in `record`. Limits that are not set are left out. */
export function limitsOf(record: object, paths: Record<string, string>): string {
  const find = (path: string) =>
    path.split(".").reduce<unknown>((it, key) => (it as Record<string, unknown> | undefined)?.[key], record);
  return Object.entries(paths)
    .flatMap(([name, path]) => describe(name, find(path) as Limit))
    .join(" · ");
}

/** GrpTRESMins of gres/gpu is "GPU hours in total". */
export function limitName(limit: string, tres: string | null) {
  if (limit === "MinPrioThreshold") return "Least priority to reserve resources";
  const scope = /Per(\w+)$/.exec(limit)?.[1]?.toLowerCase() ?? (/TRES|Wall/.test(limit) ? "job" : "user");
  const name = `${subjectOf(limit, tres)} ${limit.startsWith("Grp") ? "in total" : `per ${scope}`}`;
  return limit.startsWith("Min") ? `${name}, at least` : name;
}

export function amount(limit: string, tres: string | null, value: number | null) {
  if (limit.includes("Wall")) return minutes(value);
  if (limit.includes("Mins") && tres && value !== null) return count(value / 60);
  return tres === "mem" ? mebibytes(value) : count(value);
}

function subjectOf(limit: string, tres: string | null) {
  if (tres && limit.includes("RunMins")) return `Remaining ${hoursOf(tres)} of running jobs`;
  if (tres) return limit.includes("Mins") ? hoursOf(tres) : resourceName(tres);
  if (limit.includes("Wall")) return "Run time";
  if (limit.includes("Accrue")) return "Jobs that gain priority by age";
  return limit.includes("Submit") ? "Waiting and running jobs" : "Running jobs";
}

function describe(name: string, limit: Limit): string[] {
  if (limit == null || limit === Infinity) return [];
  const text = (tres: string | null, value: number) => `${limitName(name, tres)}: ${amount(name, tres, value)}`;
  if (typeof limit === "number") return [text(null, limit)];
  return limit.map((it) => text(it.name ? `${it.type}/${it.name}` : it.type, it.count));
}
