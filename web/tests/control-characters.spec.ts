import { expect } from "@playwright/test";
import { downloaded, logIn, row, test } from "./site";

// The page replaces the characters that change the direction of writing with U+FFFD.
const TEXT = "größe?[31m????=??\uFFFD";
const ACCOUNT = '"größe\uFFFD\uFFFDx"';
const DEFUSED = {
  jobs: TEXT,
  history: TEXT,
  "nodes?by=table": TEXT,
  audit: "größe\\u{1b}[31m\\u{7}\\r\\n\\t=\\u{7f}\\u{9b}\\u{202e}",
  "usage?days=2": ACCOUNT,
  "waste?by=account": ACCOUNT,
};

for (const [view, defused] of Object.entries(DEFUSED)) {
  test(`the CSV file of ${view} has no control character`, async ({ page }) => {
    await logIn(page, "carol", view);
    await expect(row(page, "größe").first()).toBeVisible();
    const csv = await downloaded(page, "Export CSV");
    expect(csv).toContain(defused);
    expect(csv.replaceAll("\r\n", "")).not.toMatch(/[\p{Cc}\u202E\u2067]/u);
  });
}
