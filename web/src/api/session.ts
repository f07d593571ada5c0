// Logs in with the link of `muster web`, renews the standby token, and logs out.
import { ApiError, messageOf, readAnswer } from "./answer";
import {
  announceLogout,
  endSession,
  followLogout,
  request,
  send,
  type Rights,
  session,
  type Session,
} from "./connection";
import { forgetAll } from "./kept";
import { muster } from "./paths";

const RENEW_MS = 60_000;
const LOGIN = "#login=";
/** The link of `muster web` may open in another tab. So the view that was wanted waits in the browser's storage. */
const WANTED_VIEW = "wanted-view";
const WANTED_VIEW_MS_MAX = 15 * 60_000;

export const userName = () => session.value?.user ?? "";
/** Rights only choose what the page offers. The controllers check them. */
export const may = (right: Exclude<keyof Rights, "manage_jobs_of">) => session.value?.may[right] ?? false;
export const mayControlOthers = () => may("manage_jobs") || Boolean(session.value?.may.manage_jobs_of.length);
export const mayControl = (user: string, account: string) =>
  user === userName() || may("manage_jobs") || (session.value?.may.manage_jobs_of.includes(account) ?? false);

export function keepSession() {
  void logIn();
  // A link that is pasted into an open tab only changes the fragment.
  addEventListener("hashchange", () => location.hash.startsWith(LOGIN) && location.reload());
  addEventListener("storage", followLogout);
  setInterval(() => session.peek() && void renew(), RENEW_MS);
}

export async function logOut() {
  forgetAll();
  announceLogout();
  endSession("Logging out…");
  await send("", muster("session"), { method: "DELETE" }).then(
    () => endSession("You are logged out."),
    () => endSession("The controller did not remove your cookie. To log out, delete this site's cookies."),
  );
}

async function logIn() {
  const code = location.hash.startsWith(LOGIN) && location.hash.slice(LOGIN.length);
  if (code) location.replace(takeWantedView());
  const withCookie = () => send("", muster("session"), {});
  // An old link does not end the login that the browser has.
  const withCode = () =>
    send("", muster("session"), { method: "POST", headers: { Authorization: `Bearer ${code}` } }).catch(withCookie);
  try {
    session.value = await readAnswer<Session>(await (code ? withCode() : withCookie()));
  } catch (error) {
    if (!(error instanceof ApiError && error.needsLogin)) endSession(messageOf(error));
    else if (code) endSession("This link is not valid, or has expired.");
    else endSession(error.status === 401 ? "You are not logged in." : "The cluster does not accept your token.");
    if (location.hash.length > "#/".length) localStorage.setItem(WANTED_VIEW, `${Date.now()} ${location.hash}`);
  }
}

function takeWantedView() {
  const [, sinceMs, view = ""] = /^(\d+) (#\/.*)/.exec(localStorage.getItem(WANTED_VIEW) ?? "") ?? [];
  localStorage.removeItem(WANTED_VIEW);
  return Date.now() - Number(sinceMs) < WANTED_VIEW_MS_MAX ? view : "#/";
}

/** The banner shows a failure, and the token outlasts several of them. */
async function renew() {
  const renewed = await request<Session>("GET", muster("session")).catch(() => null);
  const old = session.peek();
  if (!renewed || !old) return;
  // All tabs have one cookie. What this user has typed must not be kept for another.
  if (renewed.user !== old.user) endSession("Another user has logged in with this browser.");
  else session.value = { ...renewed, controller: old.controller };
}
