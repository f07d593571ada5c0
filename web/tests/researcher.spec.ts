import { expect } from "@playwright/test";
import { act, button, card, eventually, fill, killLeader, logIn, picture, row, sh, test, visit } from "./site";

test.afterEach(() => void sh("cancel_all"));
const leftTheQueue = () => eventually("squeue -h -t all").toBe("");

test("an array shows its failed task after it has left the queue", async ({ page }) => {
  const array = sh(`batch alice -a 1-8 -J sweep -o "$WORK/%A_%a" --wrap 'echo "<b>$0"; [ $SLURM_ARRAY_TASK_ID != 3 ]'`);
  await leftTheQueue();
  await logIn(page, "alice", `jobs/${array}`);
  await expect(page.locator("main > header")).toContainText(`Array ${array}: sweepFailed`);
  await expect(card(page, "Tasks of the array")).toContainText("Completed 7Failed 1");
  await picture(page, "array");
  killLeader();
  await card(page, "What happened")
    .getByRole("link", { name: `${array}_3` })
    .click();
  await expect(card(page, "Details")).toContainText(/Submit linesbatch.*Exit code1:0/);
  await expect(card(page, "Output")).toContainText("<b>");
  await visit(page, `history?search=${array}`);
  await expect(row(page, "sweep")).toHaveCount(8);
  await page.getByLabel("Name or id").fill(`${array}_3`);
  await expect(row(page, "sweep")).toHaveText([/Failed/]);
});

test("the output is followed through a failover, and another user cannot read it", async ({ page }) => {
  const job = sh(`batch alice -o "$WORK/log" --wrap 'seq 20000; exec sleep 1000'`);
  await logIn(page, "alice", `jobs/${job}`);
  const text = page.getByLabel("Text of the output");
  await expect(text).toContainText("20000");
  killLeader();
  sh(String.raw`printf '10%%\r\033[1m100%%\n' >>log; chmod 600 log`);
  await expect(text).toContainText(/20000\s100%\s$/);
  await button(page, "Show earlier lines").click();
  await expect.poll(() => text.textContent()).toBe(`${sh("seq 20000")}\n100%\n`);
  await logIn(page, "bob", `jobs/${job}`);
  await button(page, "Read the output").click();
  await expect(card(page, "Output")).toContainText("Permission denied");
  await expect(page.locator("main > header").getByRole("button")).toHaveCount(0);
});

test("a job that could not write its output says so, and is fixed and submitted again", async ({ page }) => {
  const job = sh("batch alice -J fix -t 7 -o /proc/nope/out --wrap 'echo again'");
  await leftTheQueue();
  await logIn(page, "bob", `submit?from=${job}`);
  await expect(page.getByRole("alert").first()).toBeVisible();
  await logIn(page, "alice", `jobs/${job}`);
  await expect(card(page, "What happened")).toContainText("Could not open stdout file /proc/nope/out");
  await expect(card(page, "Details")).toContainText("Exit code0:53");
  await page.getByRole("link", { name: "Edit and submit again" }).click();
  await expect(page.getByLabel("Script", { exact: true })).toHaveValue(/echo again/);
  await fill(page, { Output: `${sh("pwd")}/fixed` });
  await picture(page, "again");
  await visit(page, "qos");
  await expect(row(page, "normal")).toBeVisible();
  await page.goBack();
  killLeader();
  await button(page, "Submit").click();
  await expect(page.getByLabel("Text of the output")).toHaveText("again");
  expect(sh("sacct -X -nP --name fix -a -o timelimit | xargs")).toBe("00:07:00 00:07:00");
});

test("a job shows whether its GPUs work, while it runs and later, and what to request next time", async ({ page }) => {
  sh("set_load 1 90 20480; set_load 2 0 0");
  const script = "timeout 9 sha1sum /dev/zero; until [ -e $WORK/go ]; do sleep 1; done";
  const job = sh(`batch alice -J train -p gpu --gpus=2 -c4 --mem=4000 -t 600 -o "$WORK/train" --wrap "${script}"`);
  await logIn(page, "alice", `jobs/${job}`);
  await expect(page.getByText("GPU load, on average").locator("..")).toContainText("45%1 of 2 idle");
  killLeader();
  sh("touch go");
  await leftTheQueue();
  await expect(card(page, "Next time")).toContainText("--gpus=1");
  for (const chart of ["CPUs", "Memory, MiB", "GPU load, %", "GPU memory, GiB"])
    await expect(card(page, chart).locator("canvas")).toBeVisible();
  await picture(page, "job");
  await page.getByRole("link", { name: "Submit again with this advice" }).click();
  await expect(page.getByLabel("Time limit")).toHaveValue("00:05:00");
  await expect(page.getByLabel("--gpus")).toHaveValue("1");
  await visit(page, "waste");
  await expect(row(page, "alice").getByRole("link")).toHaveText(job);
  await picture(page, "waste");
  await page.goBack();
  await page.getByLabel("Script", { exact: true }).fill("#!/bin/sh\ntrue");
  await button(page, "Submit").click();
  await eventually("sacct -anXP --name train -o state,timelimit | tail -n 1").toBe("COMPLETED|00:05:00");
});

test("a button applies the advice, and the times of its explanation are those of the browser", async ({ browser }) => {
  const page = await browser.newPage({ timezoneId: "America/Los_Angeles" });
  sh("add_reservation repair Users=root Nodes=ALL StartTime=now+40minutes Duration=60");
  const job = sh("batch alice -t 120");
  await logIn(page, "bob", `jobs/${job}`);
  await expect(card(page, "Why it waits")).toContainText(/It would start now with a time limit of 3[5-9]:00 or less/);
  await expect(button(page, "Apply")).toHaveCount(0);
  await logIn(page, "alice", `jobs/${job}`);
  const end = sh("TZ=America/Los_Angeles date +%H:%M -d @$(date +%s -d $(shown reservation repair EndTime))");
  await expect(card(page, "Why it waits").locator("time").last()).toContainText(end);
  await picture(page, "why");
  killLeader();
  await act(page, "Apply");
  await eventually(`queued ${job} '%T %l'`).toMatch(/^RUNNING 3[5-9]:00$/);
  sh("cancel_all; scontrol delete reservation repair");
});

test("the advice for an array leaves its running task alone", async ({ page }) => {
  sh("add_reservation repair Users=root Nodes='n[2-4]' StartTime=now+40minutes Duration=60");
  const job = sh("batch alice -a 1-3 --exclusive -t 120");
  await eventually(`queued ${job}_1 %T`).toBe("RUNNING");
  await logIn(page, "alice", `jobs/${job}`);
  await act(page, "Apply");
  await eventually(`queued ${job}_3 '%T %l'`).toMatch(/^RUNNING 3[5-9]:00$/);
  expect(sh(`queued ${job}_1 '%T %l'`)).toBe("RUNNING 2:00:00");
  sh("cancel_all; scontrol delete reservation repair");
});

test("a user finds a free GPU, sees the own jobs first, and cancels several", async ({ page }) => {
  const [one, other] = [sh("batch alice -p gpu --gpus=1 -J mine"), sh("batch alice -a 1-5 -H -J mine")];
  const foreign = sh("batch bob -w n1 --gpus=2 -J a-name-of-thirty-characters-xx");
  await logIn(page, "alice");
  await expect(card(page, "My newest jobs")).toBeInViewport({ ratio: 1 });
  await picture(page, "dashboard");
  await visit(page, "nodes?by=table");
  await page.getByLabel("Free GPU", { exact: true }).selectOption({ label: "Free a100: 1" });
  await expect(page.getByRole("row").getByRole("link")).toHaveText(["g1"]);
  await page.getByLabel("Free GPU", { exact: true }).selectOption({ label: "Free GPU: 7" });
  await expect(page.getByRole("row").getByRole("link")).toHaveText(["n2", "n3", "n4", "g1"]);
  await picture(page, "nodes");
  await visit(page, "jobs");
  await expect(row(page, "thirty").getByRole("checkbox")).toHaveCount(0);
  for (const id of [one, `${other}_[1-5]`]) await page.getByLabel(`Select job ${id}`, { exact: true }).check();
  await picture(page, "jobs");
  killLeader();
  await act(page, "Cancel 6 jobs");
  await eventually("squeue -h -o %i").toBe(foreign);
});

test("a link keeps its target through the login, and errors are plain", async ({ page }) => {
  const job = sh(`batch alice -H -J "$1"`, "a\u202Eb");
  await page.goto(`http://127.0.0.1:6830/#/jobs/${job}`);
  await expect(page.getByText("You are not logged in")).toBeVisible();
  const link = new URL(sh("as alice muster web 2>/dev/null | grep -om1 'http[^ ]*'"));
  await page.goto(`http://127.0.0.1:6830/${link.hash}`);
  await expect(page.getByRole("heading", { name: `Job ${job}:` })).not.toContainText("\u202E");
  const alert = page.locator(".red[role=alert]");
  await visit(page, "jobs/abc");
  await expect(alert).toHaveText("abc is not a job id such as 12, 12_3 or 12+1");
  await visit(page, "history?user=ali");
  await expect(alert).toHaveText("There is no user with this name.");
  await visit(page, "submit");
  await fill(page, { Script: "#!/bin/sh\n#SBATCH --tme=5\ntrue", "Working directory": "~/run" });
  await button(page, "Submit").click();
  await expect(alert).toContainText("--tme");
  await expect(alert).not.toContainText(/#\/|Data type/);
});
