// Saves the picture of scenarios/web/picture.
import { expect } from "@playwright/test";
import { card, logIn, test } from "./site";

test("the dashboard", async ({ page }) => {
  await page.setViewportSize({ width: 1440, height: 1060 });
  await logIn(page, "alice");
  await expect(card(page, "Needs attention")).toContainText("in the last hour");
  await expect(page.locator(".chart canvas")).toHaveCount(2);
  await page.screenshot({ path: "../docs/web.png" });
});
