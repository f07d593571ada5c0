import { expect } from "@playwright/test";
import { card, eventually, logIn, picture, sh, test } from "./site";

test.afterEach(() => void sh("cancel_all"));

test("a GPU whose memory changes is not idle, and the cause of a failure comes first", async ({ page }) => {
  sh("set_load 1 0 10000; set_load 2 0 0; mkfifo -m 666 go; echo 'kill -ABRT $$' >crash");
  const job = sh(`batch alice -p gpu --gpus=2 --mem=500 -D "$WORK" --wrap 'cat go; srun sh crash'`);
  await logIn(page, "alice", `jobs/${job}`);
  const idle = page.getByText("Idle since the start");
  await expect(idle).toContainText("GPU 0, 1 of g1.");
  sh("set_load 1 0 29000");
  await expect(idle).toContainText("GPU 1 of g1.");
  sh("echo >go");
  await expect(card(page, "What happened").locator("p")).toContainText([
    "Its step 0 was ended by signal 6",
    "exit code 134, which usually stands for signal 6 (Aborted)",
  ]);
  await expect(page.getByText("Peak memory, at least")).toBeVisible();
  await expect(idle).toContainText("GPU 1 of g1.");
  await picture(page, "measured");
});

test("a node without work is named", async ({ page }) => {
  const job = sh("batch alice -N2 -w n1,n2 --wrap 'sha1sum /dev/zero'");
  await logIn(page, "alice", `jobs/${job}`);
  await expect(page.getByText("Idle since the start")).toContainText("its CPUs on n2.");
  sh(`scancel ${job}`);
  await eventually(`seff ${job}`).toContain("Idle CPUs: all on n2");
});

test("the memory of a GPU that does not tell it is unknown", async () => {
  // More than the capacity, as a library answers for a counter that it lacks.
  sh("set_load 1 50 999999; set_load 2 50 999999");
  const job = sh("batch alice -p gpu --gpus=2 --wrap 'sleep 1000'");
  await eventually(`seff ${job}`).toMatch(/GPU Efficiency: 50.*\nGPU Memory Utilized: unknown/);
});
