import { expect } from "@playwright/test";
import { act, button, card, eventually, fill, killLeader, logIn, picture, row, sh, test, visit } from "./site";

test("a rack is drained with a preview and progress, and a broken node keeps its reason", async ({ page }) => {
  const job = sh("batch alice -w n1 -t 60");
  sh(`await_state ${job} RUNNING; scontrol update NodeName=n2 State=DRAIN Reason='bad fan'`);
  await logIn(page, "alice", "nodes?by=switch");
  await expect(card(page, "left")).toContainText("n[1-3]");
  await expect(button(page, "Drain")).toHaveCount(0);
  await logIn(page, "bob", "nodes?by=switch&search=left");
  await expect(card(page, "right")).toHaveCount(0);
  await card(page, "left").getByRole("button", { name: "Drain" }).click();
  const dialog = page.getByRole("dialog");
  await expect(dialog).toContainText(
    new RegExp(`3 nodes: n.1-3.. 1 job of 1 user.* ${job} \\(alice\\).*They are skipped.*bad fan \\(n2`),
  );
  await fill(page, { Reason: "cables" });
  await picture(page, "drain");
  killLeader();
  await dialog.getByRole("button", { name: "Drain left" }).click();
  await expect(card(page, "Drains")).toContainText(/cables on n1,n3. 1 job of 1 user.*1 of 2 drained/);
  await picture(page, "racks");
  sh(`scancel ${job}`);
  await expect(card(page, "Drains")).toContainText("cables on n1,n3. No job is left.2 of 2 drained");
  await card(page, "left").getByRole("button", { name: "Resume" }).click();
  await expect(dialog.getByLabel("cables (n1,n3)")).toBeChecked();
  await expect(dialog.getByLabel("bad fan (n2)")).not.toBeChecked();
  await dialog.getByRole("button", { name: "Resume left" }).click();
  await eventually("sinfo -hR -o '%N %E'").toBe("n2 bad fan");
  await visit(page, "nodes/n1");
  await expect(card(page, "Out of service")).toContainText("cables");
});

test("a lost node lists its job, and an administrator releases it", async ({ page }) => {
  const job = sh("batch alice -w n4 --no-requeue -J stranded");
  sh(`await_state ${job} RUNNING; kill -9 $(<$DIR/run/n4.pid)`);
  await logIn(page, "alice", `jobs/${job}`);
  await expect(card(page, "What happened")).toContainText("It waits until the node returns or is proven to be off");
  await visit(page, "nodes/n4");
  await expect(row(page, "stranded")).toContainText("When the lost node returns");
  await expect(button(page, "Release the jobs")).toHaveCount(0);
  await logIn(page, "bob");
  await expect(page.locator("nav")).not.toContainText(/Fences|Configuration/);
  await card(page, "Needs attention").getByRole("link", { name: "Jobs wait for proof that n4 is off" }).click();
  await expect(row(page, "stranded")).toBeVisible();
  await picture(page, "lost");
  killLeader();
  await act(page, "Release the jobs", { "How you know": "pulled the plug", "Type n4 to confirm": "n4" });
  await eventually("squeue -h").toBe("");
});

test("the doctor's findings are in the page, and the queue has a past", async ({ page }) => {
  await logIn(page, "carol", "doctor");
  await expect(row(page, "does not answer")).toContainText("start muster-noded there");
  await expect(row(page, "only root and SlurmUser")).toBeVisible();
  await picture(page, "doctor");
  await visit(page, "");
  const hasChart = async () => {
    await page.reload();
    await expect(card(page, "Queue")).toContainText(/Pending|just started/);
    return card(page, "Queue").locator("canvas").count();
  };
  await expect.poll(hasChart, { timeout: 180_000, intervals: [5_000] }).toBe(1);
});
