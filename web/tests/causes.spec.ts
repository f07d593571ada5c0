import { expect, type Page } from "@playwright/test";
import {
  act,
  attempt,
  button,
  card,
  eventually,
  expectRefusal,
  fill,
  logIn,
  picture,
  row,
  sh,
  test,
  visit,
} from "./site";

test.afterEach(() => void sh("cancel_all"));

const dialog = (page: Page) => page.getByRole("dialog");
const refusalOf = (page: Page, label: string) =>
  page
    .locator(".refused")
    .filter({ has: page.getByLabel(label) })
    .getByRole("alert");
/** The first line that a refused command prints, without its own name. */
const causeOf = (command: string) => sh(`${command} 2>&1 | head -n 1`).replace(/^\w+: (error: )?/, "");

test("a waiting job learns what it lacks, and starts with the largest request that fits", async ({ page }) => {
  sh("await_state $(batch bob -w n1,n2 -N2 --gpus-per-node=2 -t 60) RUNNING");
  await logIn(page, "alice");
  for (const [options, needed, advice] of [
    ["-N4 --gpus-per-node=2", 8, "2 nodes"],
    ["--gpus=6", 6, "4 GPUs"],
    ["-n6 --gpus-per-task=1", 6, "4 tasks"],
  ]) {
    const job = sh(`batch alice -t 90 ${options}`);
    await visit(page, `jobs/${job}`);
    const why = card(page, "Why it waits");
    await expect(why).toContainText(new RegExp(`needs ${needed} GPUs.* 4 .*free`));
    await picture(page, "why");
    await why
      .locator(".note")
      .filter({ hasText: advice as string })
      .getByRole("button", { name: "Apply" })
      .click();
    await dialog(page).getByRole("button", { name: "Apply" }).click();
    await eventually(`queued ${job}`).toBe("RUNNING");
    sh(`scancel ${job}`);
    await eventually(`queued ${job}`).toBe("CANCELLED");
  }
});

test("a maintenance names the jobs that it hits, before and after it is made", async ({ page }) => {
  const [long, short] = [sh("batch alice -w n1 -t 600 -J long"), sh("batch bob -w n2 -t 5 -J short")];
  sh(`await_state ${long} RUNNING; await_state ${short} RUNNING`);
  await logIn(page, "carol", "reservations");
  await button(page, "Reserve").click();
  const start = new Date(Date.now() + 3_600_000).toISOString().slice(0, 16);
  await fill(page, { Name: "firmware", "Nodes, or how many": "n[1-2]", "Start, if not now": start, Users: "root" });
  await page.getByLabel("For maintenance").check();
  await expect(dialog(page).getByRole("row")).toHaveText([/Job/, /long/]);
  await picture(page, "maintenance-dialog");
  await page.getByLabel("Even if jobs still run then").check();
  await button(page, "Reserve nodes").click();
  await expect(card(page, "Jobs that reach into a maintenance")).toContainText(new RegExp(`firmware: ${long}$`));
  await visit(page, "timeline");
  await expect(row(page, "firmware").first()).toContainText("Maintenance");
  await expect(row(page, "long")).toContainText("Hit by firmware");
  await expect(row(page, "short")).toContainText("Running");
  await picture(page, "maintenance-timeline");
  await logIn(page, "alice", `jobs/${long}`);
  await expect(page.getByText("It may still run when the maintenance firmware")).toBeVisible();

  sh('echo PrivateData=jobs >>"$SLURM_CONF"; muster config apply');
  await logIn(page, "bob", "reservations");
  await expect(card(page, "Jobs that reach into a maintenance")).toContainText("firmware: none");
  sh('sed -i s/^PrivateData=jobs/PrivateData=reservations/ "$SLURM_CONF"; muster config apply');
  await logIn(page, "alice", "timeline");
  await expect(row(page, "long")).toContainText("Running");
  await expect(page.locator("main")).not.toContainText("firmware");
  sh('sed -i /^PrivateData=/d "$SLURM_CONF"; muster config apply; scontrol delete Reservation=firmware');
});

test("a refusal has the command's cause, beside its field", async ({ page }) => {
  await logIn(page, "root", "reservations");
  await attempt(page, "Reserve", { Name: "nobody", "Nodes, or how many": "n1" });
  await expect(refusalOf(page, "Users")).toContainText(/users.*accounts/i);
  await fill(page, { Users: "root", "Nodes, or how many": "99" });
  await button(page, "Reserve nodes").click();
  await expect(refusalOf(page, "Nodes, or how many")).toContainText("Requested nodes are busy");
  await picture(page, "refusal");

  await visit(page, "nodes/n1");
  await expect(dialog(page)).toHaveCount(0);
  await attempt(page, "Reboot", { Reason: "kernel" });
  await expectRefusal(page, "RebootProgram");

  await logIn(page, "alice", "submit");
  await fill(page, { "GPUs per node": "3" });
  await button(page, "Submit").click();
  await expect(refusalOf(page, "GPUs per node")).toContainText(causeOf("batch alice --gpus-per-node=3"));
});

test("a reservation with the name .. is deleted, and a reason needs more than blanks", async ({ page }) => {
  sh("scontrol create reservation Reservation=.. Users=root Nodes=n1 StartTime=now Duration=5");
  await logIn(page, "root", "reservations");
  await act(page, "Delete");
  await expect(page.getByText("There are no reservations")).toBeVisible();
  await visit(page, "nodes/n1");
  await attempt(page, "Drain", { Reason: "  " });
  await expect(dialog(page).locator("input:invalid")).toHaveCount(1);
});

test("a drain of all nodes skips one that is down, whose reason keeps its author and time", async ({ page }) => {
  sh("scontrol update NodeName=n3 State=DOWN Reason=broken");
  const before = sh("sinfo -hR -n n3 -o '%u %H %E'");
  sh("manage modify user bob set adminlevel=admin");
  await logIn(page, "bob", "nodes");
  await act(page, "Drain", { Nodes: "n[1-4]", Reason: "power" });
  await expect(page.getByRole("status")).toContainText("Skipped, and still out of service: n3.");
  expect(sh("sinfo -hR -n n3 -o '%u %H %E'")).toBe(before);
  sh("scontrol update NodeName=n[1-4] State=RESUME");
});

test("a node's page shows an open fence, and a refused cancel says why", async ({ page }) => {
  sh("kill -9 $(<$DIR/run/n4.pid); scontrol update NodeName=n4 State=DOWN Reason=hangs");
  await logIn(page, "root", "nodes/n4");
  await act(page, "Fence", { Reason: "hangs", "Type n4 to confirm": "n4" });
  await expect(page.getByText("A fence of this node is open")).toBeVisible();
  await expect(button(page, "Resume")).toHaveCount(0);
  await eventually("pgrep -cf 'sleep 1000' || true").not.toBe("0");
  await visit(page, "fences");
  await attempt(page, "Cancel", { Reason: "too slow" });
  await expectRefusal(page, causeOf("muster fence cancel n4 --why slow").slice(0, 30));
});
