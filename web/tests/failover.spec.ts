import { expect } from "@playwright/test";
import { button, card, logIn, row, sh, test, visit } from "./site";

test.beforeEach(() => void sh("eventually 20 do_all_vote"));

test("a submit whose answer is lost is repeated on another controller, and makes one job", async ({ page }) => {
  await logIn(page, "alice", "submit");
  await page.route("http://127.0.0.1:6830/**/draft/submit*", async (route) => {
    expect((await route.fetch()).status()).toBe(200);
    await route.abort();
  });
  await button(page, "Submit").click();
  await expect(page.getByText("Live · c2")).toBeVisible();
  await expect(card(page, "Details")).toContainText("hello");
  expect(sh("squeue -h -t all -o %j")).toBe("hello");
});

test("the page leaves a silent controller", async ({ page }) => {
  await logIn(page, "alice", "jobs");
  sh("kill -STOP $(<$DIR/run/c1.pid)");
  await expect(page.getByText("Controller c1 did not answer")).toBeVisible();
  sh("batch alice -H -J meanwhile");
  await expect(row(page, "meanwhile")).toBeVisible();
  await visit(page, "controllers");
  await expect(card(page, "c1")).toContainText("Unreachable");
  sh("kill -CONT $(<$DIR/run/c1.pid)");
});

test("the page says that it is out of date while all controllers are gone, and then continues", async ({ page }) => {
  await logIn(page, "alice", "jobs");
  sh("for name in c3 c2 c1; do kill -9 $(<$DIR/run/$name.pid); eventually 20 is_gone $name; done");
  await expect(page.getByText("may be out of date")).toBeVisible();
  sh("start_controller c2; start_controller c3; eventually 20 find_leader; batch alice -H -J afterwards");
  await expect(row(page, "afterwards")).toBeVisible();
  await expect(page.getByText(/Live · c[23]/)).toBeVisible();
  sh("start_controller c1");
});

test("without a quorum, the page tells the living controller from the dead ones", async ({ page }) => {
  await logIn(page, "alice");
  sh("for name in c3 c2; do kill -9 $(<$DIR/run/$name.pid); eventually 20 is_gone $name; done");
  await expect(page.getByText("Controller c1 answers, but reaches no leader.")).toBeVisible();
  const aboutJobs = sh("muster status 2>&1 | tail -n 1");
  expect(aboutJobs).toContain("Running jobs continue");
  await expect(card(page, "Needs attention")).toContainText(aboutJobs);
});
