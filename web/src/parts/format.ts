// Numbers and times as text. An unknown value is a dash, never 0.
import { signal } from "@preact/signals";

type Maybe = number | null | undefined;

export const NONE = "–";
const NUMBER = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const CLOCK = { hour: "2-digit", minute: "2-digit", hourCycle: "h23" } as const;
const TIME = new Intl.DateTimeFormat("en", CLOCK);
const DAY = new Intl.DateTimeFormat("en", { month: "short", day: "numeric" });

/** UNIX seconds. A component that reads it is drawn again each second. */
export const now = signal(Date.now() / 1000);
setInterval(() => (now.value = Date.now() / 1000), 1000);

export const count = (value: Maybe) => (value == null ? NONE : NUMBER.format(value));
export const plural = (value: number, noun: string) => `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
/** Only nothing is 0%: among a thousand accounts, each has a small share. */
export function percent(part: Maybe, whole = 1) {
  if (part == null || !whole) return NONE;
  const share = (100 * part) / whole;
  return share > 0 && share < 0.1 ? "<0.1%" : `${Number(share.toFixed(share < 1 ? 1 : 0))}%`;
}
export const sum = <T>(items: T[], value: (item: T) => number) => items.reduce((total, it) => total + value(it), 0);
export const capitalized = (word: string) =>
  word.charAt(0).toUpperCase() + word.slice(1).toLowerCase().replaceAll("_", " ");
export const minutes = (value: Maybe) => duration(value && value * 60);
export const mebibytes = (value: Maybe) => bytes(value && value * 2 ** 20);
export function energy(joules: Maybe) {
  if (joules == null) return NONE;
  if (joules < 3600) return `${count(joules)} J`;
  return joules < 3.6e6 ? `${count(joules / 3600)} Wh` : `${count(joules / 3.6e6)} kWh`;
}
export const clock = (unixS: number) => TIME.format(unixS * 1000);
export const day = (unixS: number) => DAY.format(unixS * 1000);

/** Slurm writes 0 for a time that does not apply. */
export function dateOf(unixS: Maybe) {
  const date = new Date((unixS || NaN) * 1000);
  return isNaN(date.getTime()) ? null : date;
}

export function time(unixS: Maybe) {
  const date = dateOf(unixS);
  if (!date) return NONE;
  const year = date.getFullYear() === new Date().getFullYear() ? "" : ` ${date.getFullYear()}`;
  return `${DAY.format(date)}${year}, ${TIME.format(date)}`;
}

/** The two largest units: "2d 3h", "5m 10s". */
export function duration(seconds: Maybe) {
  if (seconds == null) return NONE;
  if (seconds === Infinity) return "unlimited";
  if (seconds < 1) return "0s";
  const parts = [seconds / 86400, (seconds / 3600) % 24, (seconds / 60) % 60, seconds % 60].map(Math.floor);
  const first = parts.findIndex(Boolean);
  return parts.flatMap((part, at) => (part && at <= first + 1 ? `${part}${"dhms"[at]}` : [])).join(" ");
}

export function bytes(value: Maybe) {
  if (value == null) return NONE;
  const power = Math.min(5, Math.floor(Math.log2(value || 1) / 10));
  return `${count(value / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}
