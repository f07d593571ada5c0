// Chooses a period of whole days, in the browser's time zone. The choice is a part of the URL.
import { type Column, text } from "./column";
import { Select } from "./filters";
import { parameter, setParameter } from "./route";

/** UNIX seconds. `first` and `last` are the days, as in "2026-11-30". */
export interface Period {
  since: number;
  until: number;
  first: string;
  last: string;
}

const DAYS = [2, 7, 30, 90];
const dayOf = (date: Date) => date.toLocaleDateString("sv");

export function chosenPeriod(defaultDays: number): Period {
  const today = new Date();
  const day = (offset: number) => new Date(today.getFullYear(), today.getMonth(), today.getDate() + offset);
  const month = (offset: number) => new Date(today.getFullYear(), today.getMonth() + offset, 1);
  const given = (name: string) => (parameter(name) ? new Date(`${parameter(name)}T00:00`) : undefined);
  const choice = parameter("days");
  let [start, end] = [day(1 - (Number(choice) || defaultDays)), day(1)];
  if (choice === "month") start = month(0);
  if (choice === "last-month") [start, end] = [month(-1), month(0)];
  if (choice === "dates") {
    const last = given("to") ?? day(0);
    start = given("from") ?? start;
    end = new Date(last.getFullYear(), last.getMonth(), last.getDate() + 1);
  }
  return { since: +start / 1000, until: +end / 1000, first: dayOf(start), last: dayOf(new Date(+end - 1)) };
}

/** An exported file says which days it covers. */
export const periodColumns = <T,>({ first, last }: Period): Column<T>[] => [
  text("First day", () => first),
  text("Last day", () => last),
  text("Time zone of the days", () => Intl.DateTimeFormat().resolvedOptions().timeZone),
];

/** `recent` are the choices before the months. */
export function PeriodChoice({ defaultDays, recent }: { defaultDays: number; recent?: [string, string][] }) {
  const { first, last } = chosenPeriod(defaultDays);
  const options: [string, string][] = [
    ...(recent ?? DAYS.map((days): [string, string] => [days === defaultDays ? "" : `${days}`, `Last ${days} days`])),
    ["month", "This month"],
    ["last-month", "Last month"],
    ["dates", "From … to …"],
  ];
  const date = (name: string, label: string, value: string) => (
    <input
      type="date"
      aria-label={label}
      defaultValue={value}
      onChange={(event) => setParameter(name, event.currentTarget.value)}
    />
  );
  return (
    <>
      <Select name="days" label="Period" options={options} />
      {parameter("days") === "dates" && [date("from", "First day", first), date("to", "Last day", last)]}
    </>
  );
}
