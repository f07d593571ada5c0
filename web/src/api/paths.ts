// Paths of the API. They are relative, so that a proxy can serve the page below any prefix.

type Parameter = string | number | boolean | undefined;
export type Parameters = Record<string, Parameter | Parameter[]>;

/** What a list answers beside its records, if the request selects. */
export interface Paged {
  page: { total: number; offset: number; counts: { values: string[]; count: number }[] };
}

export const slurm = below("slurm/v0.0.45");
export const slurmdb = below("slurmdb/v0.0.45");
export const muster = below("muster/v1");

/** A list repeats its key. Empty and false values are left out. */
export function queryString(parameters: Parameters): string {
  const pairs = Object.entries(parameters).flatMap(([key, values]) =>
    [values].flat().flatMap((value) => (value || value === 0 ? `${key}=${encodeURIComponent(value)}` : [])),
  );
  return pairs.length ? `?${pairs.join("&")}` : "";
}

/** A path with a name in it is given as a list of segments, which are encoded. */
export function below(prefix: string) {
  return (path: string | (string | number)[], parameters: Parameters = {}) =>
    `${prefix}/${typeof path === "string" ? path : path.map(encodeURIComponent).join("/")}${queryString(parameters)}`;
}
