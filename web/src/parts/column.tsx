// A column says how a table shows, sorts and exports one value of its rows.
import type { ComponentChildren as Children } from "preact";
import { bytes, count, dateOf, duration, energy, mebibytes, minutes, time } from "./format";

export type Value = string | number | null | undefined;

export interface Column<T> {
  title: string;
  /** Shown in place of the title. */
  header?: Children;
  /** For sorting and CSV, and shown unless there is `show`. */
  value?: (row: T) => Value;
  show?: (row: T) => Children;
  /** The unit of `value`, for the header of a CSV file. */
  unit?: string;
  /** The field by which the API sorts a PagedTable. */
  sort?: string;
  /** In rem. */
  width?: number;
  /** On narrow screens it gets all the width that the texts of the other columns leave. */
  isMain?: boolean;
  isNumber?: boolean;
  /** Narrow screens hide it. */
  isMinor?: boolean;
  /** Only very wide screens show it. A CSV file has it too. */
  isExtra?: boolean;
}

type More<T> = Partial<Column<T>>;
type NumberOf<T> = (row: T) => number | null;

const UNITS = new Map([
  [duration, "s"],
  [minutes, "min"],
  [mebibytes, "MiB"],
  [bytes, "bytes"],
  [energy, "J"],
]);

export const MINOR = { isMinor: true };
export const EXTRA = { isExtra: true };

export const text = <T,>(title: string, value: (row: T) => Value, more?: More<T>): Column<T> => ({
  title,
  value,
  ...more,
});

export function number<T>(title: string, value: NumberOf<T>, format = count, more?: More<T>): Column<T> {
  return { title, value, show: (row) => format(value(row)), unit: UNITS.get(format), isNumber: true, ...more };
}

export function date<T>(title: string, unixS: NumberOf<T>, more?: More<T>): Column<T> {
  return {
    title,
    value: (row) => dateOf(unixS(row))?.toISOString(),
    show: (row) => <time>{time(unixS(row))}</time>,
    unit: "UTC",
    width: 7.5,
    ...more,
  };
}

export function linked<T>(
  title: string,
  value: (row: T) => Value,
  href: (row: T) => string,
  more?: More<T>,
): Column<T> {
  return { title, value, show: (row) => <a href={href(row)}>{value(row)}</a>, ...more };
}
