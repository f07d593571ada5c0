import { expect } from "@playwright/test";
import { button, card, downloaded, eventually, fill, logIn, picture, sh, test, visit } from "./site";

test("the failed tasks run again with an edited line, their arguments and their other options", async ({ page }) => {
  const body = 'echo "$1|$2|$OLD|$NEW|$SLURM_MEM_PER_NODE"\n[ $((SLURM_ARRAY_TASK_ID % 3)) != 0 ]';
  sh('echo "$1" >job.sh', `#!/bin/sh\n#SBATCH --mem=200 -t 9 -a 1-6\n${body}`);
  const array = sh(`as alice env OLD=1 sbatch --parsable --no-requeue -x n1 -o %a.out job.sh "it's one" two`);
  await eventually("squeue -h").toBe("");
  await logIn(page, "alice", `submit?from=${array}`);
  await expect(page.getByLabel("Array")).toHaveValue("3,6");
  const Script = `#!/bin/sh\n#SBATCH --mem=300 -t 9\n${body}`;
  await fill(page, { Script, "Time limit": "7", "Variables, as NAME=VALUE": "NEW='a b'" });
  await expect(page.getByText("--time=7 in the options counts, and not --time=9 in the script.")).toBeVisible();
  await picture(page, "form");
  await button(page, "Submit").click();
  await eventually("cat 6.out").toBe("it's one|two|1|a b|300");
  await expect(card(page, "Details")).toContainText("--exclude=n1 --no-requeue");
  await visit(page, `jobs/${array}_6`);
  await expect(card(page, "Output")).toContainText(/Job \d+_6 has opened a file of this name too/);
});

test("the output of a job that waits again is read from its beginning, searched and saved", async ({ page }) => {
  const job = sh(`batch alice -o "$WORK/long" --wrap 'seq 30000; echo Error €; seq 99999; echo end; exec sleep 999'`);
  await eventually("tail -n 1 long || true").toBe("end");
  sh(`scontrol requeuehold ${job}`);
  await eventually(`queued ${job} %N`).toBe("");
  await logIn(page, "alice", `jobs/${job}`);
  const text = page.getByLabel("Text of the output");
  await button(page, "Beginning").click();
  await expect(text).toContainText(/^1\s2\s3\s/);
  await button(page, "Show later lines").click();
  await expect(text).toContainText("20000");
  await fill(page, { "Text to find": "error" });
  await button(page, "Search").click();
  await button(page, "Error €").click();
  await expect(text).toContainText(/^Error €\s1\s/);
  await picture(page, "output");
  expect((await downloaded(page, "Download")).trim() === sh("cat long")).toBe(true);
});
