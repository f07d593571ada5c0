// Keeps the answer of a GET current, at a cost that a large cluster can bear.
import { effect, type Signal, useSignal } from "@preact/signals";
import { useLayoutEffect, useState } from "preact/hooks";
import { request } from "./connection";
import { changes, isVisible } from "./events";
import { historyPauseMs, pauseMs } from "./pace";

/** After an error, `data` is the last answer for the same path. While a new path loads, there is none. */
export interface Query<T> {
  data?: T;
  error?: unknown;
  path?: string;
}

/** Jobs and nodes are polled too: planned starts, priorities and loads change without an event. */
const REFRESH = {
  jobs: { counter: changes.jobs, pollMs: 10_000 },
  nodes: { counter: changes.nodes, pollMs: 10_000 },
  history: { counter: changes.jobs, pollMs: 60_000 },
  often: { counter: changes.other, pollMs: 3_000 },
  samples: { counter: changes.other, pollMs: 10_000 },
  seldom: { counter: changes.other, pollMs: 60_000 },
};
export type Refresh = keyof typeof REFRESH;

/** Asks nothing while `path` is false. At most one request is under way, however fast the path changes. */
export function useQuery<T>(path: string | false, refresh: Refresh): Query<T> {
  const [query, setQuery] = useState<Query<T>>({});
  const wanted = useSignal(path);
  useLayoutEffect(() => void (wanted.value = path), [path]);
  useLayoutEffect(() => {
    const stop = new AbortController();
    const publish = (next: Query<T>) =>
      setQuery((old) => (old.path === next.path ? { data: old.data, ...next } : next));
    void queryLoop(wanted, refresh, publish, stop.signal);
    return () => {
      stop.abort();
      wanted.value = false;
    };
  }, []);
  return query.path === path ? query : {};
}

async function queryLoop<T>(
  wanted: Signal<string | false>,
  refresh: Refresh,
  publish: (query: Query<T>) => void,
  stop: AbortSignal,
) {
  const { counter, pollMs } = REFRESH[refresh];
  while (!stop.aborted) {
    const [path, seen, wasVisible, started] = [wanted.peek(), counter.peek(), isVisible.peek(), performance.now()];
    const isUrgent = () => wanted.value !== path || isVisible.value !== wasVisible;
    if (path && wasVisible) {
      const result: Query<T> = await request<T>("GET", path, undefined, stop).then(
        (data) => ({ path, data }),
        (error: unknown) => ({ path, error }),
      );
      publish(result);
      const tookMs = performance.now() - started;
      await until(isUrgent, refresh === "history" ? historyPauseMs(tookMs) : pauseMs(path, result.data, tookMs));
    }
    await until(() => isUrgent() || counter.value !== seen, pollMs);
  }
}

/** Waits until a condition on signals holds, but at most `ms`. */
async function until(holds: () => boolean, ms: number) {
  let unwatch = () => {};
  await new Promise<void>((done) => {
    setTimeout(done, ms);
    unwatch = effect(() => void (holds() && done()));
  });
  unwatch();
}
