// Prints times for scenarios/web/measure. It asserts none.
import type { Page } from "@playwright/test";
import { logIn, sh, test, visit } from "./site";

const ROUNDS = 5;
const FRAMES = 300;

function report(what: string, times: number[]) {
  const sorted = times.map(Math.round).sort((a, b) => a - b);
  const at = (share: number) => sorted[Math.ceil(share * sorted.length) - 1];
  console.log(`${what.padEnd(36)} median ${at(0.5)} ms, 95% ${at(0.95)} ms, longest ${at(1)} ms`);
}

/** The time from the start of `cause` to the frame that shows the text that `cause` returns. */
async function measure(page: Page, what: string, cause: (round: number) => RegExp | Promise<RegExp>) {
  const times = [];
  for (let round = 0; round < ROUNDS; round++) {
    // Lets the pauses of src/api/pace.ts end.
    await page.waitForTimeout(5000);
    const started = Date.now();
    const shown = await page.waitForFunction(
      (text) => text.test(document.body?.textContent ?? "") && Date.now(),
      await cause(round),
    );
    times.push(Number(await shown.jsonValue()) - started);
  }
  report(what, times);
}

async function firstView(page: Page, view: string, text: RegExp) {
  await visit(page, view);
  await measure(page, `first view of #/${view}`, () => page.reload({ waitUntil: "commit" }).then(() => text));
}

/** Scrolls by two rows in each frame. */
async function scroll(page: Page, what: string) {
  const times = await page.locator(".table").evaluate(async (table, frames) => {
    const starts: number[] = [];
    while (starts.length <= frames) {
      starts.push(await new Promise(requestAnimationFrame));
      table.scrollBy(0, 72);
    }
    return starts.slice(1).map((start, at) => start - (starts[at] ?? 0));
  }, FRAMES);
  report(`a frame while ${what} scroll`, times);
}

test("a large cluster", async ({ page }) => {
  const change = (script: string) => (round: number) => {
    sh(script, `change${round}`);
    return new RegExp(`change${round}`);
  };
  await logIn(page, "alice");
  await firstView(page, "", /Pending jobs\d.*Memory allocated/);
  await firstView(page, "jobs", /\d rows/);
  await measure(page, "from sbatch to its row", change("batch alice -H -J $1"));
  await scroll(page, "jobs");
  await firstView(page, "nodes", /\d nodes/);
  await visit(page, "nodes?by=table");
  await measure(page, "from scontrol to the node's row", change("scontrol update nodename=n1 state=drain reason=$1"));
  await scroll(page, "nodes");
});
