// What a user has typed. The browser keeps it until the logout, also across a reload or an expired login.
import { session } from "./connection";

export interface Kept<T> {
  value: T;
  savedMs: number;
}

/** A larger entry would displace most others. */
const ENTRY_CHARS_MAX = 1_000_000;

const prefix = () => `kept:${JSON.stringify([session.peek()?.cluster, session.peek()?.user])}:`;
const ownKeys = () => Object.keys(localStorage).filter((key) => key.startsWith(prefix()));
const read = <T>(key: string) => JSON.parse(localStorage.getItem(key) ?? "null") as Kept<T> | null;

export const kept = <T>(name: string) => read<T>(prefix() + name);
export const forget = (name: string) => localStorage.removeItem(prefix() + name);
export const forgetAll = () => ownKeys().forEach((key) => localStorage.removeItem(key));

/** Browsers store a few million characters. The oldest entries make room. False: it was not stored. */
export function keep(name: string, value: unknown): boolean {
  const text = JSON.stringify({ value, savedMs: Date.now() });
  if (text.length > ENTRY_CHARS_MAX) return false;
  for (;;) {
    try {
      localStorage.setItem(prefix() + name, text);
      return true;
    } catch {
      const ages = ownKeys().map((key) => ({ key, savedMs: read(key)?.savedMs ?? 0 }));
      const [oldest] = ages.sort((a, b) => a.savedMs - b.savedMs);
      if (!oldest) return false;
      localStorage.removeItem(oldest.key);
    }
  }
}
