import { expect } from "@playwright/test";
import { act, attempt, button, card, eventually, expectRefusal, logIn, picture, row, sh, test, visit } from "./site";

const drain = (nodes: string, reason: string) =>
  sh('scontrol update NodeName="$1" State=DRAIN Reason="$2"', nodes, reason);
const reasons = () => sh("sinfo -hN -o %E | xargs");

test("the dashboard has failed jobs that have left the queue", async ({ page }) => {
  sh("batch alice -H -J older; for user in alice alice bob; do batch $user -w n4 -J broken --wrap false; done");
  await eventually("squeue -h -t all -o %j").toBe("older");
  await logIn(page, "alice");
  await expect(card(page, "My newest jobs").getByRole("row")).toHaveText([/Name/, /Failed/, /Failed/, /older/]);
  await picture(page, "ended");
  await page.getByRole("link", { name: "2 runs of yours in the last 24 hours" }).click();
  await expect(page.getByText("2 rows")).toBeVisible();
  await logIn(page, "carol");
  await page.getByRole("link", { name: "3 runs in the last hour" }).click();
  await expect(row(page, "broken")).toHaveCount(3);
  await visit(page, "nodes/n1");
  await page.getByRole("link", { name: "Earlier jobs" }).click();
  await expect(page.getByText("No job matches")).toBeVisible();
  sh("cancel_all");
});

test("all jobs of a filter are cancelled, and none that has come or started since", async ({ page }) => {
  const [started, ended] = [sh("batch alice -H -J sweep-started"), sh("batch alice -H -J sweep-ended")];
  sh("submit_sweep 460");
  sh("batch alice -H -J sweep -a 1-19:2%3; batch alice -H -J other; batch bob -H -J sweep-of-bob");
  await logIn(page, "alice", "jobs?search=sweep&state=PENDING");
  await button(page, "Select all").click();
  await expect(button(page, "Cancel 472 jobs")).toBeVisible();
  await picture(page, "selection");
  await button(page, "Cancel 472 jobs").click();
  const dialog = page.getByRole("dialog");
  await expect(dialog).toContainText(/472 jobs of alice: 472 pending.*sweep-started/);
  await picture(page, "cancel");
  sh(`batch alice -H -J sweep-late; scancel ${ended}; scontrol release ${started}; await_state ${started} RUNNING`);
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await expect(dialog).toHaveCount(0);
  expect(sh("squeue -h -o %j | sort | xargs")).toBe("other sweep-late sweep-of-bob sweep-started");
  sh("cancel_all");
});

test("a selection cancels a heterogeneous job as the dialog says, and one task of an array alone", async ({ page }) => {
  const het = (options: string) =>
    sh(`as alice sbatch --parsable -o /dev/null ${options} : -J rest --wrap 'sleep 999'`);
  const [running, held, array] = [het("-J lead"), het("-H -J lead"), sh("batch alice -H -a 1-3")];
  await eventually("squeue -h -t R | wc -l").toBe("2");
  const dialog = page.getByRole("dialog");
  await logIn(page, "alice");
  for (const [search, verb, text] of [
    ["lead", "Cancel 2 jobs", `with all their components: ${running}, ${held}`],
    [`${array}_2`, "Cancel 1 job", `${array}_2`],
  ]) {
    await visit(page, `jobs?search=${search}`);
    await expect(page.getByRole("searchbox", { name: "Name or id" })).toHaveValue(search);
    await button(page, "Select all").click();
    await button(page, verb).click();
    await expect(dialog).toContainText(text);
    await dialog.getByRole("button", { name: "Cancel" }).click();
    await expect(dialog).toHaveCount(0);
  }
  await eventually("squeue -h -o %i").toBe(`${array}_[1,3]`);
  sh("cancel_all");
});

test("resuming a rack proposes its own drain, whenever and however many nodes broke", async ({ page }) => {
  await logIn(page, "root", "nodes?by=switch");
  const dialog = page.getByRole("dialog");
  const resume = async (proposed: string) => {
    await card(page, "left").getByRole("button", { name: "Resume" }).click();
    await expect(dialog.getByLabel(proposed)).toBeChecked();
    await picture(page, "resume");
    await button(page, "Resume left").click();
    await expect(dialog).toHaveCount(0);
  };
  drain("n[1-3]", "cables");
  drain("n[1-2]", "DIMM");
  await resume("cables (n3)");
  expect(reasons()).toBe("DIMM DIMM none none");
  await expect(card(page, "right").getByRole("button")).toHaveText(["Drain"]);
  sh("scontrol update NodeName=n[1-2] State=RESUME");
  drain("n[1-3]", "cables");
  drain("n2", "DIMM");
  await resume("cables (n1,n3)");
  await card(page, "left").getByRole("button", { name: "Resume" }).click();
  await expect(dialog.getByLabel("DIMM (n2)")).not.toBeChecked();
  await button(page, "Resume left").click();
  await expectRefusal(page, "Choose at least one");
  await act(page, "Drain", { Nodes: "n[1-3]", Reason: "power" });
  await resume("power (n1,n3)");
  expect(reasons()).toBe("none DIMM none none");
});

test("a broken node keeps its reason in a drain of all nodes or of a set, and in a reboot", async ({ page }) => {
  drain("n2", "DIMM");
  await logIn(page, "root", "nodes");
  await attempt(page, "Drain", { Nodes: "pair", Reason: "power" });
  await expectRefusal(page, "There is no node pair");
  await act(page, "Reboot", { Nodes: "n[1-2]", Reason: "kernel" });
  await act(page, "Drain", { Nodes: "ALL", Reason: "power" });
  expect(reasons()).toMatch(/^kernel.* DIMM power power$/);
  expect(sh("shown node n2 State")).not.toContain("REBOOT");
});
