// The cluster of the scenario, and the steps that all tests take in the page.
import { test as base, expect, type Page } from "@playwright/test";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";

/** Fails on an exception in the page, an alert, or a violation of the content security policy. */
export const test = base.extend({
  page: async ({ page }, use) => {
    const faults: string[] = [];
    page.on("pageerror", (error) => faults.push(error.message));
    page.on("dialog", (dialog) => faults.push(dialog.message()));
    await page.addInitScript(() =>
      addEventListener("securitypolicyviolation", (it) => reportError(new Error(`CSP: ${it.violatedDirective}`))),
    );
    await use(page);
    expect(faults).toEqual([]);
  },
});

/** Runs bash as root, with the functions of scenarios/lib. `words` become $1, $2 and so on. */
export function sh(script: string, ...words: string[]) {
  const whole = `. "$SCENARIO_DIR/run/functions"; cd "$WORK"; ${script}`;
  return execFileSync("bash", ["-c", whole, "bash", ...words], { encoding: "utf8" }).trim();
}

export const eventually = (script: string) => expect.poll(() => sh(script));
export const row = (page: Page, hasText: string) => page.getByRole("row").filter({ hasText });
export const card = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
export const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
export const visit = (page: Page, view: string) => page.evaluate((hash) => void (location.hash = hash), `#/${view}`);

/** The controller starts again at once. */
export const killLeader = () => void sh("eventually 30 do_all_vote; kill_leader >/dev/null 2>&1");

/** With SCREENSHOTS=FOLDER, saves the view as it looks wide, narrow and dark. */
export async function picture(page: Page, name: string) {
  if (!process.env.SCREENSHOTS) return;
  const looks = [
    ["narrow", 390, "light"],
    ["dark", 1280, "dark"],
    ["wide", 1280, "light"],
  ] as const;
  for (const [look, width, colorScheme] of looks) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme });
    await page.waitForTimeout(300);
    await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${look}.png`, fullPage: true });
  }
}

export async function logIn(page: Page, user: string, view = "", controller = "c1") {
  await page.goto("about:blank");
  const link = new URL(sh(`as ${user} muster web 2>/dev/null | grep -om1 'http[^ ]*'`));
  link.hostname = `127.0.0.${controller.slice(1)}`;
  await page.goto(link.href);
  await expect(page.getByText(`Live · ${controller}`)).toBeVisible();
  await visit(page, view);
}

export async function fill(page: Page, fields: Record<string, string>) {
  for (const [label, value] of Object.entries(fields))
    await page.locator("form").getByLabel(label, { exact: true }).fill(value);
}

/** Opens the dialog of an action, fills it in and confirms it. */
export async function attempt(page: Page, verb: string, fields: Record<string, string> = {}) {
  await button(page, verb).first().click();
  await fill(page, fields);
  await page.getByRole("dialog").getByRole("button", { name: verb }).click();
}

export async function act(page: Page, verb: string, fields: Record<string, string> = {}) {
  await attempt(page, verb, fields);
  await expect.poll(() => page.getByRole("dialog").allInnerTexts()).toEqual([]);
}

export async function expectRefusal(page: Page, text: string) {
  await expect(page.getByRole("dialog").getByRole("alert")).toContainText(text);
  await button(page, "Close").click();
}

export async function downloaded(page: Page, verb: string) {
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, verb).click()]);
  return readFile(await download.path(), "utf8");
}

/** The rows of the view's CSV file, by the titles of their columns. */
export async function exported(page: Page) {
  const cells = (line: string) =>
    [...line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g)].map(
      ([, text, bare]) => bare ?? text.replaceAll('""', '"'),
    );
  const [titles, ...rows] = (await downloaded(page, "Export CSV")).trim().split("\r\n").map(cells);
  return rows.map((values) => Object.fromEntries(values.map((value, at) => [titles[at], value])));
}
