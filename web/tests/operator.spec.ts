import { expect } from "@playwright/test";
import {
  act,
  attempt,
  button,
  card,
  downloaded,
  eventually,
  expectRefusal,
  fill,
  logIn,
  row,
  sh,
  test,
  visit,
} from "./site";

test("the keyboard leads from the map to a node, and drains it", async ({ page }) => {
  const job = sh("batch alice -w n2 -c2 --gres=gpu:1");
  await logIn(page, "root", "nodes?by=switch");
  await card(page, "left").getByRole("application").press("ArrowRight");
  await expect(page.getByText("2 of 4 CPUs, 1 of 2 GPUs")).toBeVisible();
  await page.keyboard.press("Enter");
  await expect(page.getByRole("list", { name: "Socket 0" }).getByRole("link")).toHaveText([`Job ${job}`, `Job ${job}`]);
  await expect(page.getByRole("list", { name: "GPUs" }).getByRole("link")).toHaveText([`Job ${job}`]);
  for (const key of ["Tab", "Enter"]) await page.keyboard.press(key);
  await expect(page.getByLabel("Reason")).toBeFocused();
  await page.keyboard.type("bad fan\n");
  await expect(button(page, "Drain")).toBeFocused();
  expect(sh("sinfo -h -n n2 -o '%T %E'")).toBe("draining bad fan");
  await visit(page, "");
  await expect(card(page, "Needs attention")).toContainText("n2: bad fan");
});

test("an administrator drains and resumes a list of nodes", async ({ page }) => {
  sh("manage modify user bob set adminlevel=admin");
  await logIn(page, "bob", "nodes?by=table");
  await attempt(page, "Drain", { Nodes: "n9", Reason: "cables" });
  await expectRefusal(page, "There is no node n9");
  await act(page, "Drain", { Nodes: "n[1-2],n4", Reason: "cables" });
  await expect(row(page, "cables")).toHaveCount(2);
  await button(page, "Resume").click();
  await fill(page, { Nodes: "n[1-2],n4" });
  await expect(page.getByLabel("cables (n1,n4)")).toBeChecked();
  await page.getByLabel("bad fan (n2)").check();
  await button(page, "Resume nodes").click();
  await eventually("sinfo -hR").toBe("");
});

test("a job and its node name the fault that has ended it", async ({ page }) => {
  const job = sh("batch alice -w n4 --no-requeue");
  await eventually(`job_state ${job}`).toBe("RUNNING");
  sh("scontrol update NodeName=n4 State=DOWN Reason=smoke");
  await logIn(page, "root", `jobs/${job}`);
  await expect(card(page, "What happened")).toContainText("node n4 was set DOWN (smoke)");
  await visit(page, "nodes/n4");
  await expect(card(page, "Last faults")).toContainText("was set DOWN (smoke)");
  sh("scontrol update NodeName=n4 State=RESUME");
});

test("an operator makes and deletes a reservation", async ({ page }) => {
  await logIn(page, "carol", "reservations");
  const fields = { Name: "course", "Nodes, or how many": "n[3-4]", Minutes: "90", Users: "alice, bob" };
  await act(page, "Reserve", fields);
  expect(sh("scontrol -o show reservation course")).toMatch(/Duration=01:30:00 Nodes=n\[3-4\].* Users=alice,bob/);
  await attempt(page, "Reserve", fields);
  await expectRefusal(page, "exists");
  await act(page, "Delete");
  await expect(page.getByText("There are no reservations")).toBeVisible();
});

test("a reboot is requested, and the audit has it", async ({ page }) => {
  await logIn(page, "root", "nodes/n3");
  await act(page, "Reboot", { Reason: "new kernel" });
  await eventually("shown node n3 State").toContain("REBOOT");
  await visit(page, "audit?user=root");
  await expect(row(page, "new kernel")).toBeVisible();
});

test("a fence needs the node's name, and shows its proof", async ({ page }) => {
  await logIn(page, "root", "nodes/n4");
  sh("kill -9 $(<$DIR/run/n4.pid)");
  await act(page, "Set down", { Reason: "hangs" });
  await attempt(page, "Fence", { Reason: "hangs", "Type n4 to confirm": "n3" });
  await expectRefusal(page, "not the name");
  await act(page, "Fence", { Reason: "first try", "Type n4 to confirm": "n4" });
  await visit(page, "fences");
  await expect(row(page, "first try")).toContainText("Failing");
  await attempt(page, "Cancel", { Reason: "broken device" });
  // The cluster refuses this until the deadline of the agent's call has passed.
  const confirmAgain = () => page.evaluate(() => document.querySelector("form")?.requestSubmit());
  await expect.poll(() => confirmAgain().then(() => page.getByRole("dialog").count())).toBe(0);
  await expect(page.getByText("Cancelled", { exact: true })).toBeVisible();
  sh("echo on >$RECORDS/power");
  await visit(page, "nodes/n4");
  await act(page, "Fence", { Reason: "second try", "Type n4 to confirm": "n4" });
  await visit(page, "fences");
  await expect(row(page, "second try")).toContainText("Off");
});

test("leadership is handed over", async ({ page }) => {
  const successor = sh("leader") === "c1" ? "c2" : "c1";
  await logIn(page, "root", "controllers");
  await act(page, "Hand over leadership");
  await expect(card(page, successor)).toContainText("Leader");
  expect(sh("leader")).toBe(successor);
});

test("a version of the configuration shows its differences", async ({ page }) => {
  sh("echo MinJobAge=777 >>$SLURM_CONF; muster config apply --why 'keep jobs'");
  await logIn(page, "root", "config");
  await row(page, "keep jobs").getByRole("link").click();
  await expect(card(page, "Differences")).toContainText(/\+.*MinJobAge.*777/);
});

test("the parser checks the slurm.conf of the form", async ({ page }) => {
  await logIn(page, "root", "setup");
  await fill(page, { Sockets: "many" });
  await expect(page.getByText(/Line \d+: error/).first()).toBeVisible();
  await expect(button(page, "Download")).toBeDisabled();
  await fill(page, { Sockets: "2", Nodes: "a[1-5]", "GPUs per node": "4" });
  await page.getByLabel("Enforce accounts").check();
  await expect(page.getByText("Valid: 5 nodes in 1 partition.")).toBeVisible();
  expect(await downloaded(page, "Download")).toContain("NodeName=a[1-5] Sockets=2");
});

for (const user of ["alice", "root"]) {
  test(`each view of ${user} loads, and fits a phone`, async ({ page }) => {
    await page.setViewportSize({ width: 375, height: 700 });
    await logIn(page, user);
    for (const link of await page.locator("nav a").all()) {
      await button(page, "Menu").click();
      await link.click();
      await expect(link).toHaveAttribute("aria-current", "page");
      await expect(page.getByText("Loading…")).toHaveCount(0);
      expect(await page.locator(".red[role=alert]").allInnerTexts()).toEqual([]);
      expect(await page.evaluate(() => document.documentElement.scrollWidth), page.url()).toBe(375);
    }
  });
}
