import { expect, type Page } from "@playwright/test";
import { button, card, eventually, fill, logIn, sh, test, visit } from "./site";

const VARIABLES = "Variables, as NAME=VALUE";
const script = (page: Page) => page.getByLabel("Script", { exact: true });

async function submit(page: Page, fields: Record<string, string>) {
  await fill(page, fields);
  await button(page, "Submit").click();
  await page.waitForURL(/#\/jobs\/\d+$/);
  return page.url().replace(/.*\//, "");
}

test("a failed job that has left the queue comes back with its script, until the logout", async ({ page }) => {
  const Script = "#!/bin/sh\necho $RATE\nfalse\n";
  await logIn(page, "alice", "submit");
  const job = await submit(page, { Script, [VARIABLES]: "RATE=0.1" });
  await eventually("squeue -h -t all").toBe("");
  await page.context().clearCookies();
  await logIn(page, "bob", "submit");
  await expect(script(page)).toHaveValue(/hostname/);
  await logIn(page, "alice", `jobs/${job}`);
  await page.getByRole("link", { name: "Edit and submit again" }).click();
  await expect(script(page)).toHaveValue(Script);
  await expect(page.getByLabel(VARIABLES)).toHaveValue("RATE=0.1");
  await button(page, "Log out").click();
  await expect(page.getByText("You are logged out")).toBeVisible();
  expect(await page.evaluate(() => JSON.stringify(localStorage))).not.toContain("RATE");
});

test("a job of --wrap comes back from its submit line", async ({ page }) => {
  const job = sh("batch alice --wrap 'echo one; exit 3' -J wrapped");
  await eventually("squeue -h -t all").toBe("");
  await logIn(page, "alice", `submit?from=${job}`);
  await expect(script(page)).toHaveValue(/\necho one; exit 3\n$/);
  await expect(page.getByLabel("Name", { exact: true })).toHaveValue("wrapped");
});

test("an edit survives a reload, says that it is one, and can be discarded", async ({ page }) => {
  const job = sh("batch alice --wrap 'echo old'");
  await logIn(page, "alice");
  for (const view of ["submit", `submit?from=${job}`]) {
    await visit(page, view);
    await expect(script(page)).toHaveValue(/hostname|echo old/);
    const fresh = await script(page).inputValue();
    await fill(page, { Script: "#!/bin/sh\nhalf done", "Time limit": "7" });
    await page.reload();
    await expect(script(page)).toHaveValue("#!/bin/sh\nhalf done");
    await expect(page.getByLabel("Time limit")).toHaveValue("7");
    await expect(page.getByText("which was not submitted")).toBeVisible();
    await button(page, "Discard it").click();
    await expect(script(page)).toHaveValue(fresh);
    await visit(page, "qos");
  }
});

test("the example finds srun, and ~ in a path is the home directory", async ({ page }) => {
  await logIn(page, "alice", "submit");
  const Script = (await script(page).inputValue()).replace("hostname", "srun echo from a step");
  await submit(page, { Script, "Working directory": "/", Output: "~/x.out" });
  await eventually("cat x.out || true").toContain("from a step");
});

test("earlier lines of an output stay when the job writes more and ends", async ({ page }) => {
  const wrap = "seq 40000; until [ -e $WORK/go ]; do sleep 0.1; done; seq 500000 600000; echo last";
  const job = sh(`batch alice -o "$WORK/large" --wrap "${wrap}"`);
  await eventually("tail -n 1 large || true").toBe("40000");
  await logIn(page, "alice", `jobs/${job}`);
  const text = page.getByLabel("Text of the output");
  await button(page, "Show earlier lines").click();
  await expect(text).toContainText("20000");
  await text.evaluate((box) => new Promise((done) => ((box.onscroll = done), box.scrollTo({ top: 100 }))));
  sh("touch go");
  await expect(page.getByText("Completed").first()).toBeVisible();
  await expect(card(page, "Output")).not.toContainText("New lines appear");
  await expect(button(page, "Show later lines")).toBeVisible();
  await expect(text).toContainText("20000");
  expect(await text.evaluate((box) => box.scrollTop)).toBe(100);
  await button(page, "End").click();
  await expect(text).toContainText(/last\s*$/);
});

test("a logout ends a tab that has moved to another controller", async ({ page, context }) => {
  await logIn(page, "alice", "jobs");
  await page.route("http://127.0.0.1:6830/**", (route) => route.abort());
  await visit(page, "qos");
  await expect(page.getByText(/Live · c[23]/)).toBeVisible();
  const other = await context.newPage();
  await other.goto("http://127.0.0.1:6830/");
  await button(other, "Log out").click();
  await expect(page.getByText("You are logged out")).toBeVisible();
});

test("an expired link does not end a login", async ({ page }) => {
  await logIn(page, "alice");
  await page.goto("about:blank");
  await page.goto("http://127.0.0.1:6830/#login=wrong");
  await expect(page.getByText("Live · c1")).toBeVisible();
});
