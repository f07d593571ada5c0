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

test.afterEach(() => void sh("cancel_all"));

test("a login needs a valid link, survives a reload, and ends with a logout", async ({ page }) => {
  await page.goto("http://127.0.0.1:6830/#login=wrong");
  await expect(page.getByText("This link is not valid")).toBeVisible();
  await logIn(page, "alice", "qos");
  await page.reload();
  await expect(row(page, "normal")).toBeVisible();
  expect(await page.evaluate(() => [document.cookie, localStorage.length, sessionStorage.length])).toEqual(["", 0, 0]);
  await button(page, "Log out").click();
  await expect(page.getByText("You are logged out")).toBeVisible();
  await page.reload();
  await expect(page.getByText("You are not logged in")).toBeVisible();
});

test("the form overrides #SBATCH lines, and the job shows its steps and usage", async ({ page }) => {
  await logIn(page, "alice", "submit");
  await fill(page, { Partition: "nowhere", "Time limit": "7", "GPUs per node": "1", "Memory per node": "300" });
  await button(page, "Submit").click();
  await expect(page.getByRole("alert")).toContainText(/invalid partition/i);
  await fill(page, { Partition: "debug", Script: `#!/bin/sh\n#SBATCH -J hello -t 10\n${sh("type -P srun")} hostname` });
  await button(page, "Submit").click();
  await expect(row(page, "hostname")).toContainText("Completed");
  await expect(page.getByText("of 300 MiB")).toBeVisible();
  expect(sh("squeue -h -t all -n hello -o '%l %b'")).toBe("7:00 gres/gpu:1");
  await visit(page, "history");
  await expect(row(page, "hello")).toContainText("Completed");
});

test("the owner sees what a running step uses, and which node does not answer", async ({ page }) => {
  const job = sh("batch alice -w n1,n2 --wrap 'srun sleep 600'");
  await logIn(page, "alice", `jobs/${job}`);
  await expect(row(page, "sleep")).toContainText(/Running.*[KM]iB/);
  await expect(page.getByText("Not measured")).toHaveCount(0);
  sh("kill -STOP $(<$DIR/run/n2.pid)");
  await expect(page.getByText("Not measured: n2")).toBeVisible();
  sh("kill -CONT $(<$DIR/run/n2.pid)");
  await logIn(page, "bob", `jobs/${job}`);
  await expect(page.getByText("count only the steps that have ended")).toBeVisible();
  await expect(row(page, "sleep")).not.toContainText("iB");
});

test("a waiting job says when it starts, and can be held, released and requeued", async ({ page }) => {
  const first = sh("batch bob -N4 --exclusive -t 60");
  sh(`await_state ${first} RUNNING`);
  const job = sh("batch alice -t 30 -J second");
  await logIn(page, "alice", "timeline");
  await expect(row(page, "second")).toContainText("Planned");
  await row(page, "second").getByRole("link").click();
  await expect(card(page, "Why it waits")).toContainText(/Planned start.*, in /);
  await act(page, "Hold");
  expect(sh(`queued ${job} %r`)).toBe("JobHeldUser");
  await act(page, "Release");
  sh(`scancel ${first}; await_state ${job} RUNNING`);
  await act(page, "Requeue");
  await eventually(`shown job ${job} Restarts`).toBe("1");
  sh(`await_state ${job} PENDING; scontrol hold ${job}`);
  await attempt(page, "Release");
  await expectRefusal(page, "denied");
});

test("cancelling a task leaves the rest of its array", async ({ page }) => {
  const array = sh("batch alice --array=1-9%2");
  await logIn(page, "alice", `jobs/${array}`);
  await expect(card(page, "Tasks of the array")).toContainText("Pending 7");
  await page.getByRole("link", { name: `${array}_1` }).click();
  await expect(page.getByRole("heading", { name: `Job ${array}_1:` })).toBeVisible();
  await act(page, "Cancel");
  await eventually("squeue -hr | wc -l").toBe("8");
  await visit(page, `jobs/${array}`);
  await expect(page.getByRole("heading", { name: `Array ${array}` })).toBeVisible();
  await act(page, "Cancel");
  await eventually("squeue -h").toBe("");
});

test("a user sees how much of a limit is used", async ({ page }) => {
  sh("manage modify account physics set grptres=cpu=8 maxjobs=5; batch bob -n2");
  await logIn(page, "alice", "limits");
  await expect(row(page, "CPUs in total")).toContainText("25%");
  await expect(card(page, "Fair share")).toContainText("physics");
  await visit(page, "accounts?search=alice");
  await expect(row(page, "physics")).toContainText("CPUs in total: 8 · Running jobs per user: 5");
  await expect(row(page, "bob")).toHaveCount(0);
});

test("a long list is filtered, sorted, scrolled and exported whole", async ({ page }) => {
  sh("for i in {100..699}; do batch bob -H -J many$i; done");
  await logIn(page, "alice", "jobs");
  await page.getByLabel("Name or id").pressSequentially("many");
  await button(page, "Name").click();
  await page.reload();
  await expect(row(page, "many100")).toBeInViewport();
  await page.locator(".table").press("End");
  await expect(row(page, "many699")).toBeInViewport();
  expect(await page.getByRole("row").count()).toBeLessThan(50);
  expect((await downloaded(page, "Export CSV")).match(/many/g)).toHaveLength(600);
  await page.getByLabel("Name or id").fill("many123");
  await expect(row(page, "many123")).toBeInViewport();
});

test("hostile names stay text, also in a CSV file", async ({ page }) => {
  const markup = `"><img src=x onerror=alert(1)>&#%`;
  const job = sh(`batch alice -w n1 -J "$1" --comment "$1"`, markup);
  sh(`await_state ${job} RUNNING; scontrol update nodename=n1 state=drain reason="a$1"`, markup);
  for (const name of ["=1+1", " @SUM(1)", 'a",b;-2']) sh(`batch alice -H -J "$1"`, name);
  await logIn(page, "alice");
  for (const view of ["", `jobs/${job}`, "nodes/n1", "nodes?by=table", "timeline", "history", "jobs"]) {
    await visit(page, view);
    await expect(page.getByRole("main")).toContainText(markup);
    await expect(page.locator("img")).toHaveCount(0);
  }
  const csv = await downloaded(page, "Export CSV");
  for (const cell of [`"'=1+1"`, `"' @SUM(1)"`, `"a"",b;'-2"`]) expect(csv).toContain(`,${cell},`);
  await page.getByLabel("Name or id").fill(markup);
  await expect(page.getByRole("row")).toHaveCount(2);
});
