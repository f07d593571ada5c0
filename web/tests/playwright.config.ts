// The tests need a cluster. scenarios/web/NAME.sh starts one, and runs NAME.spec.ts.
import { defineConfig } from "@playwright/test";

export default defineConfig({
  outputDir: `${process.env.SCENARIO_DIR}/log/playwright`,
  reporter: "list",
  workers: 1,
  retries: 0,
  maxFailures: 1,
  // These limits only end a test that hangs.
  timeout: 300_000,
  expect: { timeout: 60_000 },
  use: {
    actionTimeout: 60_000,
    viewport: { width: 1440, height: 900 },
    timezoneId: "UTC",
    screenshot: "only-on-failure",
    launchOptions: { executablePath: process.env.CHROMIUM, args: ["--disable-gpu", "--no-proxy-server"] },
  },
});
