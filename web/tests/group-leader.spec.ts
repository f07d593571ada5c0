import { expect } from "@playwright/test";
import { act, button, card, downloaded, eventually, killLeader, logIn, picture, row, sh, test, visit } from "./site";

test("usage includes sub-accounts and equals sreport, and a member sees only the own", async ({ page }) => {
  await logIn(page, "alice", "usage?days=2&account=physics");
  await expect(card(page, "Budgets")).toContainText(/CPU hours in total.*1,000/);
  killLeader();
  await expect(row(page, "bob")).toBeVisible();
  await picture(page, "usage");
  const [head, ...lines] = (await downloaded(page, "Export CSV")).trim().replaceAll('"', "").split("\r\n");
  expect(head).toBe("Account,User,CPU hours, with sub-accounts,First day,Last day,Time zone of the days");
  const cells = lines.map((line) => line.split(","));
  const report = "sreport -t seconds -nP cluster AccountUtilizationByUser start=11:00 end=12:00 accounts=physics";
  expect(cells.map(([account, user, hours]) => `${account}|${user}|${Math.round(Number(hours) * 3600)}`)).toEqual(
    sh(`${report} format=account,login,used`).split("\n"),
  );
  await page.getByLabel("Period").selectOption({ label: "From … to …" });
  await page.getByLabel("First day").fill("2020-01-01");
  await page.getByLabel("Last day").fill("2020-12-31");
  await expect(card(page, "By account and user")).toContainText(/2020-01-01 to 2020-12-31.*No usage/);
  await logIn(page, "bob", "usage?days=2");
  await expect(card(page, "By account and user")).toContainText("bob");
  await expect(card(page, "By account and user")).not.toContainText("alice");
});

test("a coordinator sees the waste of the group, and holds a member's job", async ({ page }) => {
  const job = sh("batch bob -A lattice --begin=now+1hour");
  await logIn(page, "alice", "waste");
  await expect(row(page, "bob")).toBeVisible();
  await visit(page, `jobs/${job}`);
  killLeader();
  await act(page, "Hold");
  await eventually(`queued ${job} %r`).toContain("JobHeld");
  await expect(card(page, "Why it waits")).toContainText("It is held by alice");
  const own = sh("batch alice -H");
  await logIn(page, "bob", `jobs/${own}`);
  await expect(page.getByRole("alert")).toContainText("or you may not see it");
  await expect(button(page, "Cancel")).toHaveCount(0);
  await visit(page, "waste");
  await expect(page.getByRole("row")).toHaveText([/Name/, /bob/]);
});

test("an account includes its sub-accounts in every view", async ({ page }) => {
  await logIn(page, "alice", "usage?days=2&account=physics");
  await expect(card(page, "CPU hours per hour")).toContainText(/lattice.*physics itself/);
  await visit(page, "waste?account=physics&by=account");
  await expect(row(page, "physics").getByRole("cell").nth(1)).toHaveText("2");
  await picture(page, "waste-of-account");
  for (const view of ["Waste", "Jobs", "History"]) {
    await visit(page, `${view.toLowerCase()}?account=physics`);
    await expect(page.getByRole("heading", { name: view, exact: true })).toBeVisible();
    await expect(row(page, "bob").first()).toBeVisible();
    await expect(row(page, "alice").first()).toBeVisible();
    await page.getByRole("searchbox", { name: "Account" }).fill("lattice");
    await expect(row(page, "alice")).toHaveCount(0);
    await expect(row(page, "bob").first()).toBeVisible();
  }
  expect(sh("as alice muster waste --account physics")).toMatch(/^physics +2 /m);
});
