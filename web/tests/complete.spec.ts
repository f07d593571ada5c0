import { expect } from "@playwright/test";
import { button, card, eventually, exported, logIn, picture, row, sh, test, visit } from "./site";

test("a report of another period loads, and is not exported with the old figures", async ({ page }) => {
  for (const view of ["usage", "waste", "failures"]) {
    await logIn(page, "root", `${view}?days=2`);
    await expect(button(page, "Export CSV").first()).toBeEnabled();
    const { promise: answered, resolve: answer } = Promise.withResolvers();
    await page.route(/\/(usage|waste)\b.*since=/, (route) => answered.then(() => route.continue()));
    await page.getByLabel("Period").selectOption("last-month");
    await expect(page.getByText("Loading…")).toBeVisible();
    await expect(page.getByRole("button", { name: "Export CSV", disabled: false })).toHaveCount(0);
    await expect(page.locator("main")).not.toContainText("alice");
    answer(null);
    await expect(button(page, "Export CSV").first()).toBeEnabled();
    await page.unrouteAll({ behavior: "wait" });
  }
});

test("usage takes a list of accounts with blanks, and has a chart for a year", async ({ page }) => {
  await logIn(page, "root", "usage?days=2");
  const table = card(page, "By account and user");
  await page.getByRole("searchbox", { name: "Account" }).fill("physics ");
  await expect(table).not.toContainText("bob");
  await expect(table).toContainText("alice");
  await page.getByRole("searchbox", { name: "Account" }).fill("physics, arts");
  await expect(row(page, "bob")).toBeVisible();
  await expect(row(page, "alice")).toBeVisible();
  await visit(page, "usage?days=365");
  await expect(card(page, "CPU hours per week").locator("canvas")).toBeVisible();
  await visit(page, "usage?days=3650");
  await expect(page.getByText("The chart shows at most 98 weeks")).toBeVisible();
});

test.describe(() => {
  test.use({ timezoneId: "Asia/Tokyo" });

  test("an export has units and its time zone", async ({ page }) => {
    const job = sh("batch alice -H -J endless --mem=300");
    await logIn(page, "root", "jobs?search=endless");
    await expect(row(page, "endless")).toBeVisible();
    expect(await exported(page)).toMatchObject([
      { Job: job, "Memory (MiB)": "300", "Limit (min)": "UNLIMITED", "Elapsed (s)": "", "Start (UTC)": "" },
    ]);
    await visit(page, "usage?days=7");
    await expect(row(page, "alice")).toBeVisible();
    expect((await exported(page))[0]).toMatchObject({ "Time zone of the days": "Asia/Tokyo" });
    sh("cancel_all");
  });
});

test("an export that fails names the command", async ({ page }) => {
  await logIn(page, "alice", "history");
  await expect(row(page, "endless")).toBeVisible();
  await page.route(/\/runs\?(?!.*limit=)/, (route) => route.fulfill({ status: 413, json: { errors: [] } }));
  await button(page, "Export CSV").click();
  await expect(page.getByRole("status")).toContainText(/Nothing was exported.*Use this command: sacct/);
});

test("the audit's filters and export cover all entries", async ({ page }) => {
  const job = sh("batch bob -H");
  sh(`for at in {1..110}; do scontrol update JobId=${job} Comment=$at; done; as bob scancel ${job}`);
  await logIn(page, "root", "audit");
  await button(page, "Older").click();
  await expect(button(page, "Newest")).toBeEnabled();
  const entries = (options: string) => Number(sh(`muster audit --limit all --json ${options} | wc -l`));
  expect(await exported(page)).toHaveLength(entries(""));
  await page.getByRole("searchbox", { name: "User" }).fill("bob");
  await expect(page.getByRole("row")).toHaveCount(1 + entries("--user bob"));
  await expect(page.getByRole("row").nth(1)).toContainText(job);
});

test("History finds a job that never ran, and one whose name is a number", async ({ page }) => {
  sh("scancel $(batch alice -H -J 2024)");
  await eventually("squeue -h -t all -n 2024").toBe("");
  await logIn(page, "alice", "history?search=2024");
  await expect(row(page, "2024")).toContainText("Cancelled");
});

test("a run that a node's failure has ended is found from the node, by its state, and from Failures", async ({
  page,
}) => {
  const job = sh("batch alice -w n4 -J unlucky");
  sh(`await_state ${job} RUNNING; kill -9 $(<$DIR/run/n4.pid)`);
  await eventually("shown node n4 State").toContain("DOWN");
  sh("muster node confirm-dead n4 --why 'it is off'");
  await eventually(`queued ${job}`).toBe("PENDING");
  const run = row(page, "unlucky").filter({ hasText: "Node fail" });
  await logIn(page, "alice", "nodes/n4");
  await page.getByRole("link", { name: "Earlier jobs" }).click();
  await expect(run).toBeVisible();
  await visit(page, "history?state=NODE_FAIL");
  await expect(run).toBeVisible();
  for (const table of ["By cause", "By node"]) {
    await visit(page, "failures?days=2");
    await card(page, table).getByRole("link", { name: "1", exact: true }).click();
    await expect(run).toBeVisible();
    await expect(page.getByText("1 row")).toBeVisible();
  }
});

test("each reason of a drain is shown with its nodes", async ({ page }) => {
  const names = ["n1", "n2", "n3", "x1", "x2", "x3"];
  for (const name of names) sh(`scontrol update NodeName=${name} State=DRAIN Reason=fault-of-${name}`);
  await logIn(page, "root", "nodes");
  for (const name of names) await expect(card(page, "Drains")).toContainText(`fault-of-${name} on ${name}.`);
  await picture(page, "drains");
});
