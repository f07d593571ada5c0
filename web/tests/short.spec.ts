import { expect } from "@playwright/test";
import { act, button, card, eventually, fill, logIn, sh, test } from "./site";

test("a user submits a job, and cancels it after the page's controller has died", async ({ page }) => {
  const leader = sh("leader");
  await logIn(page, "alice", "submit", leader);
  await fill(page, { Script: "#!/bin/sh\n#SBATCH --hold -J <img/src=x>\nsleep 1000\n" });
  await button(page, "Submit").click();
  await expect(card(page, "Why it waits")).toContainText("JobHeldUser");
  await expect(card(page, "Details")).toContainText("<img/src=x>");

  sh(`kill -9 $(<$DIR/run/${leader}.pid)`);
  await expect(page.getByText(`Controller ${leader} did not answer. The page continues with`)).toBeVisible();
  sh("scontrol release 1");
  await expect(page.locator("main > header")).toContainText("Running");
  await act(page, "Cancel");
  await eventually("squeue -h -t all -o '%i %u %T'").toBe("1 alice CANCELLED");
});
