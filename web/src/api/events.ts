// Follows the stream of changes. It tells queries when to ask again, and its silence shows that a controller is gone.
import { computed, effect, signal } from "@preact/signals";
import { connection, outage, recover, RETRY_MS, send, session, sleep } from "./connection";
import { muster } from "./paths";

/** A controller sends a comment at least every two seconds. */
const SILENCE_MS_MAX = 7_000;
const REFUSED_PAUSE_MS = 5_000;
const PATH = muster("events", { subjects: "jobs,nodes", job_fields: "job_id", node_fields: "name", initial: "false" });

/** Each counts the changes of its subject. */
export const changes = { jobs: signal(0), nodes: signal(0), other: signal(0) };
export const isLive = signal(false);
export const isVisible = signal(!document.hidden);

export function refreshAll() {
  for (const counter of Object.values(changes)) counter.value++;
}

/** A hidden tab closes its stream: a browser has only six HTTP/1.1 connections to a host. */
export function followEvents() {
  document.addEventListener("visibilitychange", () => (isVisible.value = !document.hidden));
  const isWanted = computed(() => isVisible.value && session.value !== null);
  effect(() => {
    const stop = new AbortController();
    if (isWanted.value) void followLoop(stop.signal);
    return () => stop.abort();
  });
}

async function followLoop(stop: AbortSignal) {
  while (!stop.aborted) {
    const from = connection.peek();
    try {
      await readStream(from.url, [stop, from.requests.signal]);
      await sleep(RETRY_MS);
    } catch (error) {
      isLive.value = false;
      if (!stop.aborted && !(await recover(from, error))) await sleep(REFUSED_PAUSE_MS);
    }
  }
}

/** EventSource can neither send headers nor report comments. */
async function readStream(url: string, stops: AbortSignal[]) {
  const silence = new AbortController();
  const watch = () => setTimeout(() => silence.abort(), SILENCE_MS_MAX);
  let watchdog = watch();
  const { body } = await send(url, PATH, { signal: AbortSignal.any([...stops, silence.signal]) });
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let chunk; (chunk = await reader?.read()) && !chunk.done;) {
    clearTimeout(watchdog);
    watchdog = watch();
    const events = (rest + chunk.value).split("\n\n");
    rest = events.pop() ?? "";
    events.forEach(onEvent);
  }
}

function onEvent(text: string) {
  const field = (name: string) =>
    text
      .split("\n")
      .find((line) => line.startsWith(`${name}:`))
      ?.slice(name.length + 1)
      .trim();
  if (field("event") === "synced") {
    isLive.value = true;
    outage.value &&= { ...outage.value, isOver: true };
    refreshAll();
  } else if (field("event") === "change") {
    const { jobs, gone, nodes } = JSON.parse(field("data") ?? "{}") as Record<string, unknown[]>;
    if (jobs?.length || gone?.length) changes.jobs.value++;
    if (nodes?.length) changes.nodes.value++;
  }
}
