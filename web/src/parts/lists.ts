// Slurm's host lists, and grouping.

export const COLLATOR = new Intl.Collator("en", { numeric: true });

/** Whether a host list that a user has typed has this name. Its ranges may be of any length. */
export function hasHost(list: string, name: string) {
  return (list.match(/(?:[^,[]|\[[^\]]*\])+/g) ?? []).some((pattern) => matchesHost(pattern, name));
}

function matchesHost(pattern: string, name: string): boolean {
  const [, prefix = "", ranges, rest = ""] = /^(.*?)\[(.*?)\](.*)$/.exec(pattern) ?? [];
  if (!ranges) return pattern === name;
  const [, digits, after = ""] = /^(\d+)(.*)/.exec(name.slice(prefix.length)) ?? [];
  if (!name.startsWith(prefix) || !digits) return false;
  const isIn = ([, first = "", last = first]: string[]) =>
    +first <= +digits && +digits <= +last && digits === String(+digits).padStart(first.length, "0");
  return [...ranges.matchAll(/(\d+)(?:-(\d+))?/g)].some(isIn) && matchesHost(rest, after);
}

/** "n[01-03,7],gpu1" gives each name. Only for lists that a controller has written. */
export function expandHosts(list: string): string[] {
  return (list.match(/(?:[^,[]|\[[^\]]*\])+/g) ?? []).flatMap(expandHost);
}

/** n1, n2, n3 and n7 give "n[1-3],n7". */
export function foldHosts(names: string[]) {
  const runs: { prefix: string; first: string; last: string }[] = [];
  for (const name of [...names].sort((a, b) => COLLATOR.compare(a, b))) {
    const [, prefix = name, digits = ""] = /^(.*\D)(\d{1,9})$/.exec(name) ?? [];
    const run = runs.at(-1);
    const isNext =
      run?.last && run.prefix === prefix && digits === String(+run.last + 1).padStart(run.first.length, "0");
    if (run && isNext) run.last = digits;
    else runs.push({ prefix, first: digits, last: digits });
  }
  return runs
    .map(({ prefix, first, last }) => (first === last ? prefix + first : `${prefix}[${first}-${last}]`))
    .join();
}

/** "08-10,3" gives 08, 09, 10 and 3. */
function expandRanges(ranges: string): string[] {
  return [...ranges.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first = "", last = first]) =>
    Array.from({ length: +last - +first + 1 }, (_, at) => String(+first + at).padStart(first.length, "0")),
  );
}

/** An item with several keys is in several groups. */
export function groupBy<T>(items: T[], keysOf: (item: T) => string[]): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    for (const key of keysOf(item)) {
      if (!groups.has(key)) groups.set(key, []);
      groups.get(key)?.push(item);
    }
  }
  return groups;
}

function expandHost(pattern: string): string[] {
  const [, prefix, ranges, rest = ""] = /^(.*?)\[(.*?)\](.*)$/.exec(pattern) ?? [];
  return ranges ? expandRanges(ranges).flatMap((number) => expandHost(`${prefix}${number}${rest}`)) : [pattern];
}
