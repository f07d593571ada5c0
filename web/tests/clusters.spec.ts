import { expect } from "@playwright/test";
import { logIn, test } from "./site";

test("the menu links to the page of another cluster", async ({ page }) => {
  await logIn(page, "alice");
  await expect(page.getByText("Other clusters")).toBeVisible();
  await expect(page.getByRole("link", { name: "beta" })).toHaveAttribute("href", /^http:\/\/127\.0\.1\.[123]:6830/);
});
