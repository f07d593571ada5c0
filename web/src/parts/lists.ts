// Slurm's host lists, and grouping.

/** "n[01-03,7],gpu1" gives each name. Only for lists that a controller has written. */
export function expandHosts(list: string): string[] {
  return (list.match(/(?:[^,[]|\[[^\]]*\])+/g) ?? []).flatMap(expandHost);
}

/** "08-10,3" gives 08, 09, 10 and 3. */
export function expandRanges(ranges: string): string[] {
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
