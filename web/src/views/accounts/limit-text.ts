// The limits of an association or a QOS, in plain words. The API has the names of sacctmgr.
import { count, mebibytes, minutes } from "../../parts/format";
import { hoursOf, resourceName } from "../../parts/resources";

/** A limit that is set. */
export interface SetLimit {
  name: string;
  tres: string | null;
  limit: number;
  is_percent: boolean;
}

export const limitsText = (limits: SetLimit[]) =>
  limits.map((it) => `${limitName(it.name, it.tres)}: ${allowed(it)}`).join(" · ");
export const allowed = ({ name, tres, limit, is_percent }: SetLimit) =>
  is_percent ? `${limit}%` : amount(name, tres, limit);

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
