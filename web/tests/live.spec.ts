import { expect } from "@playwright/test";
import { card, eventually, killLeader, logIn, picture, sh, test, visit } from "./site";

test("an array shows its use while it runs, and then the advice of seff", async ({ page }) => {
  const script = "sleep 6; until [ -e $WORK/go ]; do sleep 1; done";
  const job = sh(`new_job alice -a 1-2 -t 600 --wrap "${script}"`);
  await logIn(page, "alice", `jobs/${job}`);
  await expect(page.getByText("Peak memory of a task").locator("..")).toContainText(/iB of/);
  sh("touch go");
  await expect(card(page, "Next time")).toContainText("--time=");
  await expect(card(page, "Next time")).toContainText(sh(`seff ${job} | grep -om1 -e '--time=[0-9:]*'`));
  await picture(page, "array");
});

test("an operator finds an idle GPU at a follower, and a node that the new leader has not heard is unknown", async ({
  page,
}) => {
  sh("set_load 1 90 20480; set_load 2 0 0");
  const job = sh("new_job alice -p gpu --gpus=2 --wrap 'sleep 600'");
  const list = card(page, "Idle GPUs now");
  const load = page.getByText("GPU load, on average").locator("..");
  await eventually("muster waste --now").toContain("1 idle");
  await logIn(page, "bob", `jobs/${job}`);
  await expect(load).toContainText("Not allowed");
  await expect(page.getByText("Not measured")).toHaveCount(0);
  await picture(page, "not-allowed");

  await logIn(page, "carol", "", sh("muster status | grep -m1 follower | grep -o '^c[0-9]'"));
  const finding = card(page, "Needs attention").getByRole("link", { name: "1 allocated GPU, for up to" });
  await expect(finding).toBeVisible();
  await picture(page, "dashboard");
  await finding.click();
  await expect(list.getByRole("row").last().getByRole("cell")).toHaveText(["g1", "1", job, "alice", "physics", /\d/]);
  await picture(page, "waste");
  await list.getByRole("link", { name: "g1" }).click();
  await expect(page.getByRole("heading", { name: "Node g1" })).toBeVisible();
  await expect(list).toContainText("1 idle, 1 busy");
  await list.getByRole("link", { name: job, exact: true }).click();
  await expect(load).toContainText("1 of 2 idle");

  sh('kill -STOP "$(<"$DIR/run/g1.pid")"');
  killLeader();
  await visit(page, "nodes/g1");
  await expect(list).toContainText("Allocated GPUs: 2 unknown.");
  await picture(page, "node");
  sh('kill -CONT "$(<"$DIR/run/g1.pid")"');
  await expect(list).toContainText("1 idle, 1 busy");
});
