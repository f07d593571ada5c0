import { expect, type Locator, type Page } from "@playwright/test";
import { capitalized, count, duration, mebibytes, NONE } from "../src/parts/format";
import { amount, holdings, listed, type Row, scontrol, seconds, squeue } from "./commands";
import { card, exported, logIn, picture, sh, test, visit } from "./site";

/** What the page has, and what the commands have. */
type Comparison = (page: Page) => Promise<[unknown, unknown]>;

// A table has only the rows that are in view.
test.use({ viewport: { width: 1920, height: 2000 } });

const main = (page: Page) => page.locator("main");
const sorted = (rows: unknown[]) => rows.map((it) => JSON.stringify(it)).sort();
const only = (rows: Row[], keys: string[]) => rows.map((row) => Object.fromEntries(keys.map((it) => [it, row[it]])));
const same = (shown: Row[], told: Row[]): [unknown, unknown] => [
  sorted(only(shown, Object.keys(told[0]))),
  sorted(told),
];
const total = (values: number[]) => values.reduce((sum, it) => sum + it, 0);
const tile = (page: Page, title: string) => page.locator(".tile").filter({ hasText: title }).locator("strong");

function tableIn(part: Locator) {
  return part.locator("table").evaluate((table: HTMLTableElement) => {
    const texts = (row: HTMLTableRowElement) => [...row.cells].map((cell) => cell.textContent.trim());
    const [titles, ...rows] = [...table.rows].filter((row) => row.cells.length).map(texts);
    return rows.map((values) => Object.fromEntries(values.map((value, at) => [titles[at], value])));
  });
}

/** The elapsed time of a running job moves, so it is left out. */
const stopped = (rows: Row[], key: string) =>
  rows.map((row) => (/^running$/i.test(row.State) ? { ...row, [key]: "" } : row));

function queue() {
  const keys = ["JobArrayID", "Name", "State", "UserName", "Account", "Partition", "NumCPUs", "tres-alloc"];
  return squeue("-t all", ...keys, "TimeUsed", "TimeLimit", "NodeList", "Reason").map((it) => ({
    words: {
      Job: it.JobArrayID,
      Name: it.Name,
      User: it.UserName,
      Account: it.Account,
      Partition: it.Partition,
      CPUs: it.NumCPUs,
      "Nodes or reason": it.State === "PENDING" ? it.Reason : it.NodeList,
    },
    state: it.State,
    gpus: amount(it["tres-alloc"], "gres/gpu"),
    mib: amount(it["tres-alloc"], "mem"),
    elapsedS: it.NodeList ? seconds(it.TimeUsed) : null,
    limitS: seconds(it.TimeLimit),
  }));
}

function nodes() {
  const held = holdings();
  return scontrol("node").map((it) => {
    const gpus = amount(it.CfgTRES, "gres/gpu");
    const allocated = new Set(held.flatMap(({ node, gpus }) => (node === it.NodeName ? gpus : []))).size;
    const takesJobs = /^(IDLE|MIXED)(\+PLANNED)?$/.test(it.State);
    return { ...it, gpus, allocated, free: takesJobs ? gpus - allocated : 0 } as Row & Record<string, never>;
  });
}

const runs = (options = "") =>
  listed(
    `sacct -aXDnP -S now-1day ${options} -o `,
    ...["JobID", "JobName", "State", "User", "Account", "ElapsedRaw", "AllocTRES", "ReqTRES"],
  );

const COMPARISONS: Record<string, Record<string, Comparison>> = {
  jobs: {
    async table(page) {
      const told = queue().map((it) => ({
        ...it.words,
        State: capitalized(it.state),
        GPUs: count(it.gpus || null),
        Memory: mebibytes(it.mib),
        Elapsed: duration(it.elapsedS),
        Limit: duration(it.limitS),
      }));
      return same(stopped(await tableIn(main(page)), "Elapsed"), stopped(told, "Elapsed"));
    },
    async export(page) {
      const told = queue().map((it) => ({
        ...it.words,
        State: it.state,
        GPUs: `${it.gpus || ""}`,
        "Memory (MiB)": `${it.mib}`,
        "Elapsed (s)": `${it.elapsedS ?? ""}`,
        "Limit (min)": it.limitS < Infinity ? `${it.limitS / 60}` : "UNLIMITED",
      }));
      return same(stopped(await exported(page), "Elapsed (s)"), stopped(told, "Elapsed (s)"));
    },
  },
  history: {
    async export(page) {
      const told = runs().map((it) => ({
        Job: it.JobID,
        Name: it.JobName,
        State: it.State.split(" ")[0],
        User: it.User,
        Account: it.Account,
        CPUs: `${amount(it.AllocTRES || it.ReqTRES, "cpu")}`,
        GPUs: `${amount(it.AllocTRES || it.ReqTRES, "gres/gpu") || ""}`,
        "Elapsed (s)": it.AllocTRES && it.ElapsedRaw,
      }));
      // sacct shows a job that is not eligible only if its id is given.
      const ineligible = (row: Row) => row.State === "PENDING" || row.Name === "never-ran";
      const started = (rows: Row[]) => stopped(rows, "Elapsed (s)").filter((row) => !ineligible(row));
      return same(started(await exported(page)), started(told));
    },
    async ids(page) {
      const ids = squeue("-t all", "JobID").map((it) => it.JobID);
      const told = runs(`-j ${ids.join()}`).map((it) => ({ Job: it.JobID, Name: it.JobName }));
      return same(await tableIn(main(page)), told);
    },
  },
  "nodes?by=table": {
    async export(page) {
      const told = nodes().map((it) => ({
        Node: it.NodeName,
        State: it.State,
        "CPUs allocated": it.CPUAlloc,
        "GPUs allocated": `${it.allocated}`,
        "Free GPUs": `${it.free}`,
        "Memory (MiB)": it.RealMemory,
      }));
      return same(await exported(page), told);
    },
    async table(page) {
      const told = nodes().map((it) => ({ Node: it.NodeName, GPUs: `${it.gpus}`, "Free GPUs": `${it.free}` }));
      return same(await tableIn(main(page)), told);
    },
    async filter(page) {
      const choice = await page.getByLabel("Free GPU", { exact: true }).locator("[value='*']").textContent();
      return [choice, `Free GPU: ${total(nodes().map((it) => it.free))}`];
    },
  },
  "": {
    async tiles(page) {
      const all = nodes();
      const sum = (key: string) => total(all.map((it) => Number(it[key])));
      const told = {
        "Running jobs": count(squeue("-r -t R", "JobID").length),
        "Pending jobs": count(squeue("-r -t PD", "JobID").length),
        "GPUs allocated": `${sum("allocated")} of ${sum("gpus")}`,
        "CPUs allocated": `${sum("CPUAlloc")} of ${sum("CPUTot")}`,
        "Memory allocated": `${mebibytes(sum("AllocMem"))} of ${mebibytes(sum("RealMemory"))}`,
      };
      const shown = await Promise.all(Object.keys(told).map(async (it) => [it, await tile(page, it).innerText()]));
      return [Object.fromEntries(shown), told];
    },
    async partitions(page) {
      const all = nodes();
      const told = scontrol("partition").map(({ PartitionName: Name }) => ({
        Name,
        Running: count(squeue(`-r -t R -p ${Name}`, "JobID").length),
        Pending: count(squeue(`-r -t PD -p ${Name}`, "JobID").length),
        "Free GPUs": count(total(all.map((it) => (it.Partitions.split(",").includes(Name) ? it.free : 0)))),
      }));
      return same(await tableIn(card(page, "Partitions")), told);
    },
    async reasons(page) {
      // squeue prints the description of a reason, if it has one.
      const codes = JSON.parse(sh("squeue --json | jq 'INDEX(.jobs[]; .job_id) | map_values(.state_reason)'"));
      const groups = Map.groupBy(squeue("-r -t PD", "JobID"), (it) => codes[it.JobID]);
      const texts = await card(page, "Why jobs wait").locator(".pairs > *").allTextContents();
      const shown = texts.flatMap((text, at) => (at % 2 ? [] : [[text, texts[at + 1]]]));
      return [sorted(shown), sorted([...groups].map(([reason, jobs]) => [reason, count(jobs.length)]))];
    },
  },
  timeline: {
    async jobs(page) {
      const told = squeue("-t R,PD", "JobArrayID", "StartTime", "NumCPUs").filter((it) => it.StartTime !== "N/A");
      const shown = await tableIn(card(page, "Running and planned jobs"));
      return same(
        shown,
        told.map((it) => ({ Job: it.JobArrayID, CPUs: it.NumCPUs })),
      );
    },
  },
  reservations: {
    async table(page) {
      const told = scontrol("reservation").map((it) => ({
        Name: it.ReservationName,
        State: it.State === "ACTIVE" ? "Active" : "Upcoming",
        Nodes: it.Nodes,
        Users: it.Users,
      }));
      return same(await tableIn(main(page)), told);
    },
  },
  accounts: {
    async shares(page) {
      const told = listed("sshare -anP -o ", "Account", "User", "RawShares", "FairShare").map((it) => ({
        "Account or user": it.User || it.Account.trim(),
        Shares: it.RawShares || NONE,
        "Fair-share factor": it.User && Number(it.FairShare).toFixed(2),
      }));
      return same(await tableIn(main(page)), told);
    },
    async limits(page) {
      const [{ GrpJobs }] = listed("sacctmgr -nP show assoc account=arts format=", "GrpJobs");
      const arts = (await tableIn(main(page))).find((it) => it["Account or user"] === "arts");
      return [arts?.Limits, `Running jobs in total: ${GrpJobs}`];
    },
  },
  qos: {
    async limits(page) {
      const keys = ["Name", "MaxTRESPerUser", "MaxJobsAccruePerUser", "MaxTRESRunMinsPerUser"];
      const told = listed("sacctmgr -nP show qos format=", ...keys).map((it) => {
        const limits = [
          it.MaxTRESPerUser && `CPUs per user: ${amount(it.MaxTRESPerUser, "cpu")}%`,
          it.MaxJobsAccruePerUser && `Jobs that gain priority by age per user: ${it.MaxJobsAccruePerUser}`,
          it.MaxTRESRunMinsPerUser &&
            `Remaining CPU hours of running jobs per user: ${amount(it.MaxTRESRunMinsPerUser, "cpu") / 60}`,
        ];
        return [it.Name, limits.filter(Boolean).sort()];
      });
      const shown = (await tableIn(main(page))).map((it) => [it.Name, it.Limits.split(" · ").filter(Boolean).sort()]);
      return [sorted(shown), sorted(told)];
    },
  },
};

const FILTERS = {
  "partition=short": "-p short",
  "partition=short,shared": "-p short,shared",
  "user=bob": "-u bob",
  "account=lattice": "-A lattice",
  "node=n1": "-w n1",
  "state=SUSPENDED": "-t S",
  "state=PENDING&partition=debug": "-t PD -p debug",
};
for (const [filter, options] of Object.entries(FILTERS)) {
  const told = () => squeue(`-t all ${options}`, "JobArrayID").map((it) => ({ Job: it.JobArrayID }));
  COMPARISONS[`jobs?${filter}`] = {
    table: async (page) => same(await tableIn(main(page)), told()),
    export: async (page) => same(await exported(page), told()),
  };
}

for (const name of ["n1", "n2", "n3", "n4", "s1"]) {
  COMPARISONS[`nodes/${name}`] = {
    async units(page) {
      const units = await card(page, "Cores and GPUs")
        .getByRole("listitem")
        .evaluateAll((items) => items.map((item) => [...item.children].map((it) => it.textContent)));
      const told = holdings()
        .filter((it) => it.node === name)
        .flatMap(({ id, cores, gpus }) =>
          [...cores.map((it) => `Core ${it}`), ...gpus.map((it) => `GPU ${it}`)].map((unit) => [unit, `Job ${id}`]),
        );
      return [sorted(units.flatMap(([unit, ...jobs]) => jobs.map((job) => [unit, job]))), sorted(told)];
    },
  };
}

/** The queue can still move, and the page follows it with a delay. */
const expectSame = (page: Page, compare: Comparison) =>
  expect(async () => {
    const [shown, told] = await compare(page);
    expect(shown).toEqual(told);
  }).toPass({ timeout: 60_000 });

test("each view and export has the facts of the commands", async ({ page }) => {
  await logIn(page, "root");
  for (const [view, comparisons] of Object.entries(COMPARISONS)) {
    await visit(page, view);
    for (const [fact, compare] of Object.entries(comparisons))
      await test.step(`${view || "dashboard"}: ${fact}`, () => expectSame(page, compare));
    await picture(page, `truth-${view.replace(/\W/g, "-")}`);
  }
});

test("a job's page has what the job was given", async ({ page }) => {
  await logIn(page, "root");
  for (const { words, mib, gpus } of queue().filter((it) => it.state === "RUNNING")) {
    await visit(page, `jobs/${words.Job}`);
    const allocated = card(page, "Details").locator("dt:text-is('Allocated') + dd");
    await expect(allocated).toContainText(new RegExp(`^${words.CPUs} CPUs?, ${mebibytes(mib)} of memory`));
    if (gpus) await expect(allocated).toContainText(`${gpus} GPU`);
  }
});

const PLANTED: [view: string, fact: string, path: string, plant: (text: string) => string][] = [
  ["jobs", "export", "jobs", (text) => text.replace(/"mem_mib": ?/, "$&1")],
  ["nodes?by=table", "table", "nodes", (text) => text.replace(/"free": ?0/, '"free":1')],
  ["nodes/n3", "units", "nodes/jobs", (text) => text.replace(/"gpus": ?\[\s*(\d)/, (_, gpu) => `"gpus":[${1 - gpu}`)],
];

test("the comparison finds one wrong value", async ({ page }) => {
  for (const [view, fact, path, plant] of PLANTED) {
    await page.route(new RegExp(`/muster/[^/]+/${path}(\\?|$)`), async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, body: plant(await response.text()) });
    });
    await logIn(page, "root", view);
    await expect(main(page).locator("tbody a").first()).toBeVisible();
    const [shown, told] = (await COMPARISONS[view][fact](page)) as string[][];
    expect(
      shown.filter((it) => !told.includes(it)),
      view,
    ).toHaveLength(1);
    await page.unrouteAll({ behavior: "wait" });
  }
});
