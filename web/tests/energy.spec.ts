import { expect } from "@playwright/test";
import { eventually, logIn, sh, test, visit } from "./site";

test("a job on half of a node shows half of its energy, as an estimate", async ({ page }) => {
  const job = sh("new_job alice -w n1 -c2 --wrap 'srun sleep 600'");
  await eventually(`sstat -nP -j ${job}.0 -o EnergyBasis || true`).toMatch(/ed$/);
  sh("cd /sys/class/powercap/intel-rapl:0 && echo 36000000000 >new && mv new energy_uj");
  sh(`cancel ${job}`);
  await logIn(page, "alice", `jobs/${job}`);
  await expect(page.getByText("Energy used: 5 Wh (estimate)")).toBeVisible();
  await visit(page, "nodes/n1");
  await expect(page.getByText("10 Wh")).toBeVisible();
});
