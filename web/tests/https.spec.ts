import { expect } from "@playwright/test";
import { SignOnProxy } from "./proxy";
import { act, button, card, logIn, sh, test } from "./site";

const KILL_C1 = "kill -9 $(<$DIR/run/c1.pid); eventually 20 is_gone c1";

test.beforeEach(() => void sh("eventually 20 do_all_vote"));

test("with the cluster's CA, the page has HTTP/2 and a secure cookie, and fails over", async ({ page, context }) => {
  await logIn(page, "alice", "submit");
  expect(await page.evaluate(() => performance.getEntriesByType("navigation")[0].nextHopProtocol)).toBe("h2");
  expect(await context.cookies()).toMatchObject([{ secure: true, httpOnly: true, sameSite: "Strict" }]);
  await button(page, "Submit").click();
  await expect(card(page, "Details")).toContainText("hello");
  sh(KILL_C1);
  await expect(page.getByText(/Live · c[23]/)).toBeVisible();
  await act(page, "Cancel");
  expect(sh("squeue -h -t all -o '%u %T'")).toBe("alice CANCELLED");
  sh("start_controller c1");
});

test("behind a proxy, the page needs no link, fails over, and says when the sign-on has ended", async ({ page }) => {
  const proxy = new SignOnProxy();
  const url = await proxy.listen();
  sh(`trust_provider "$1"`, proxy.jwks);
  proxy.user = "bob";
  await expect.poll(async () => (await page.goto(`${url}muster/v1/session`))?.status()).toBe(200);

  proxy.audience = "mail";
  await page.goto(`${url}#/submit`);
  await expect(page.getByText("The cluster does not accept your token")).toBeVisible();
  proxy.audience = "hpc";
  await button(page, "Reload").click();
  await button(page, "Submit").click();
  await expect(card(page, "Details")).toContainText("bob");
  await expect(button(page, "Log out")).toHaveCount(0);

  sh(KILL_C1);
  await expect(page.getByText("The cluster did not answer. The page continues.")).toBeVisible();
  await expect(page.getByText("Live", { exact: true })).toBeVisible();
  await act(page, "Cancel");
  expect(sh("squeue -h -t all -u bob -o %T")).toBe("CANCELLED");

  proxy.user = undefined;
  await expect(page.getByText("Your login has ended")).toBeVisible();
  await button(page, "Reload").click();
  await expect(page.getByText("The provider's form")).toBeVisible();
});
