// Sends requests to one controller, and goes on with the next when that one fails.
import { signal } from "@preact/signals";
import { ApiError, readAnswer, readError } from "./answer";

export interface Rights {
  manage_jobs: boolean;
  /** The accounts that the user coordinates. */
  manage_jobs_of: string[];
  manage_nodes: boolean;
  manage_cluster: boolean;
}

export interface Session {
  user: string;
  home: string;
  /** Only on a trial cluster. */
  commands_dir: string | null;
  role: "user" | "operator" | "administrator";
  may: Rights;
  cluster: string;
  /** The controller that has served the page. Only it gets the cookie. */
  controller: string;
  controllers: { name: string; url: string }[];
  other_clusters: { name: string; url: string }[];
  /** The token for the other controllers. Null behind a proxy that adds tokens. */
  standby_token: string | null;
}

/** `url` is empty for the page's own origin. */
interface Connection {
  name: string;
  url: string;
  requests: AbortController;
}

const ANSWER_MS_MAX = 20_000;
/** Far below the five minutes for which the controllers know an Idempotency-Key. */
const REPEAT_MS_MAX = 30_000;
export const RETRY_MS = 500;
/** The time of the last logout in any tab of this address. Another tab's standby token would outlast it. */
const LOGOUT = "logout";
const logoutBeforeLoad = localStorage.getItem(LOGOUT);

export const session = signal<Session | null>(null);
/** Why there is no session. Null until the first answer. */
export const loginProblem = signal<string | null>(null);
export const connection = signal<Connection>({ name: "", url: "", requests: new AbortController() });
export const outage = signal<{ controller: string; lacksLeader: boolean; isOver: boolean } | null>(null);

export const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));
/** Empty behind a proxy that adds tokens: it may choose another controller for each request. */
export const controllerName = () =>
  session.value?.standby_token ? connection.value.name || session.value.controller : "";

/** Repeats the request until a controller answers it. A change has the same Idempotency-Key each time. */
export async function request<T>(method: string, path: string, body?: object, cancel?: AbortSignal): Promise<T> {
  const isChange = method !== "GET";
  const headers = {
    ...(isChange && { "Idempotency-Key": randomKey() }),
    ...(body && { "Content-Type": "application/json" }),
  };
  const deadline = Date.now() + REPEAT_MS_MAX;
  while (Date.now() < deadline && !cancel?.aborted) {
    if (followLogout()) throw new Error("You are logged out.");
    const to = connection.peek();
    const signal = AbortSignal.any([to.requests.signal, AbortSignal.timeout(ANSWER_MS_MAX)]);
    try {
      return await readAnswer<T>(await send(to.url, path, { method, headers, body: JSON.stringify(body), signal }));
    } catch (error) {
      if (!(await recover(to, error))) throw error;
    }
  }
  const advice = isChange ? " The change may have been made: check before you repeat it." : "";
  throw new Error(`The cluster is busy or does not answer.${advice}`);
}

/** One attempt. Throws an ApiError for a status that is no success. */
export async function send(url: string, path: string, init: RequestInit): Promise<Response> {
  const headers = new Headers(init.headers);
  headers.set("X-Requested-With", "muster");
  if (url) headers.set("Authorization", `Bearer ${session.peek()?.standby_token}`);
  const response = await fetch(url ? `${url}/${path}` : path, {
    ...init,
    headers,
    cache: "no-store",
    redirect: "manual",
  });
  // The API never redirects. A proxy for single sign-on does, to its form.
  if (response.type === "opaqueredirect") throw new ApiError(401, "The proxy asks for a login.");
  if (!response.ok) throw await readError(response);
  return response;
}

/** Prepares the next attempt after a failed one. False if the error is final. */
export async function recover(from: Connection, error: unknown): Promise<boolean> {
  if (!(error instanceof ApiError) || error.isOutage) {
    leave(from, error instanceof ApiError && error.lacksLeader);
  } else if (error.needsLogin && from.url) {
    // A standby token expires while a laptop sleeps. The cookie may still be valid.
    leave(from, false);
  } else if (error.status === 429) {
    await sleep(RETRY_MS);
  } else {
    if (error.needsLogin && session.peek()) endSession("Your login has ended.");
    return false;
  }
  await sleep(RETRY_MS);
  return true;
}

export const announceLogout = () => localStorage.setItem(LOGOUT, `${Date.now()}`);

/** Ends the session if any tab has logged out since this one was loaded, and says whether one has. */
export function followLogout() {
  const hasLoggedOut = localStorage.getItem(LOGOUT) !== logoutBeforeLoad;
  if (hasLoggedOut && session.peek()) endSession("You are logged out.");
  return hasLoggedOut;
}

export function endSession(why: string) {
  loginProblem.value = why;
  session.value = null;
  outage.value = null;
}

/** Moves all requests to the next controller, unless another request has already done that. */
function leave(failed: Connection, lacksLeader: boolean) {
  if (failed !== connection.peek()) return;
  const login = session.peek();
  if (login) noteOutage(controllerName(), lacksLeader);
  const others = login?.standby_token ? login.controllers.filter(({ name }) => name !== login.controller) : [];
  const next = others[others.findIndex(({ url }) => url === failed.url) + 1];
  connection.value = { name: "", url: "", ...next, requests: new AbortController() };
  failed.requests.abort();
}

/** The banner names the first controller that failed, or a living one without a leader while that answers. */
function noteOutage(controller: string, lacksLeader: boolean) {
  const known = outage.peek();
  const isNew = !known || known.isOver;
  const saysMore = lacksLeader && !known?.lacksLeader;
  if (isNew || saysMore || known.controller === controller) outage.value = { controller, lacksLeader, isOver: false };
}

/** Browsers offer crypto.randomUUID only with HTTPS. */
const randomKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");
