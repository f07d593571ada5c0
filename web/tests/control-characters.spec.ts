import { expect } from "@playwright/test";
import { downloaded, logIn, row, test } from "./site";

for (const view of ["jobs", "history", "nodes?by=table"]) {
  test(`the CSV file of ${view} has no control character`, async ({ page }) => {
    await logIn(page, "carol", view);
    await expect(row(page, "größe")).toBeVisible();
    const csv = await downloaded(page, "Export CSV");
    expect(csv).toContain("größe?[31m????=??");
    expect(csv.replaceAll("\r\n", "")).not.toMatch(/[\p{Cc}\u202E]/u);
  });
}
