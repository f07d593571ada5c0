import { expect, type Page } from "@playwright/test";
import { card, logIn, picture, row, sh, test, visit } from "./site";

const tile = (page: Page, title: string) => page.locator(".tile").filter({ hasText: title });
/** The free GPUs and the bars of a partition. */
const partition = (page: Page, name: string) =>
  card(page, "Partitions")
    .getByRole("row")
    .filter({ has: page.getByRole("link", { name, exact: true }) })
    .locator("td:nth-child(n+7)");
const headers = (page: Page, name: string) => card(page, name).locator("th");
const configure = (edit: string) => sh('sed -i "$1" "$DIR"/etc/*.conf; muster config apply', edit);

test("a mixed site counts GPUs where it has them, also those with shards and on nodes that are down", async ({
  page,
}) => {
  sh("scontrol update NodeName=n4 State=DOWN Reason=broken");
  await logIn(page, "alice");
  await expect(tile(page, "GPUs allocated")).toContainText(/5 of 10.*2 out of service/);
  await expect(partition(page, "debug")).toHaveText(["2", "50% of 8 GPUs"]);
  await expect(partition(page, "shared")).toHaveText(["1", "50% of 2 GPUs"]);
  await expect(partition(page, "cpu")).toHaveText(["–", "75% of 4 CPUs"]);
  await expect(partition(page, "both")).toHaveText(["0", /100% of 2 GPUs.*50% of 8 CPUs/]);
  await expect(headers(page, "My newest jobs")).toContainText(["GPUs", "CPUs"]);
  await expect(card(page, "GPUs in use, by account")).toContainText("physics");
  await picture(page, "mixed-site");
  await card(page, "GPUs in use, by account").getByRole("button", { name: "CPUs" }).click();
  await expect(card(page, "CPUs in use, by account")).toContainText("physics");

  await visit(page, "nodes?by=table");
  await expect(row(page, "s1").getByRole("cell").nth(2)).toHaveText("50%");
  await expect(page.getByLabel("Free GPU", { exact: true })).toContainText("Free a100: 1");

  await visit(page, "timeline");
  await expect(row(page, "train").getByRole("cell")).toHaveText([/\d/, "train", "alice", "4", "2", "Running"]);
  await expect(row(page, "mesh").getByRole("cell")).toHaveText([/\d/, "mesh", "bob", "–", "3", "Running"]);
  await page.getByRole("searchbox", { name: "Partition" }).fill("cpu");
  await expect(headers(page, "Running and planned jobs")).toHaveText(["Job", "Name", "User", "CPUs", /now/]);
});

test("the failures of a node are in GPU hours, with its time out of service", async ({ page }) => {
  sh('scontrol update NodeName=n3 State=DRAIN Reason="<b>new fan</b>"');
  await logIn(page, "alice", "failures");
  await expect(headers(page, "By node")).toContainText(["Node", "Runs", "GPU hours", "Hours out", "Last reason"]);
  await expect(row(page, "n3")).toContainText("<b>new fan</b>");
  await expect(page.getByText("last checkpoint is not included")).toBeVisible();
  sh("scontrol update NodeName=n3 State=RESUME");
});

test("usage is in GPU hours, unless the user chooses another resource", async ({ page }) => {
  for (const view of ["usage?days=2&tres=gres/gpu", "usage?days=2"]) {
    await logIn(page, "alice", view);
    await expect(card(page, "GPU hours per hour")).toBeVisible();
    await expect(page.getByLabel("Resource", { exact: true }).locator(":checked")).toHaveText("GPUs");
    await expect(card(page, "By account and user")).not.toContainText("bob");
  }
  await page.getByLabel("Resource", { exact: true }).selectOption({ label: "CPUs" });
  await expect(card(page, "By account and user")).toContainText(/CPU hours.*bob/);
});

test("the dashboard has the maintenance in force and the next one", async ({ page }) => {
  const reserve = (options: string) => sh(`scontrol create reservation ${options}`);
  reserve("Reservation=course Users=alice Nodes=n3 StartTime=now+2hours Duration=60");
  reserve("Reservation=later Users=root Nodes=ALL StartTime=now+9days Duration=60 Flags=MAINT");
  reserve("Reservation=firmware Users=root 'Nodes=n[1-3]' StartTime=now+2days Duration=8:00:00 Flags=MAINT");
  await logIn(page, "alice");
  const notes = card(page, "Maintenance").locator("p");
  const next =
    /^Next maintenance: .*\d\d:\d\d \(in (2d|1d 23h)\), for 8h, on 3 nodes: n\[1-3\]. Reservation firmware and 1 more$/;
  await expect(notes).toHaveText([next]);
  reserve("Reservation=repair Users=bob Nodes=n4 StartTime=now Duration=30 Flags=MAINT");
  const current = /^Maintenance now: until .* \(\d+m left\), on 1 node: n4. Reservation repair$/;
  await expect(notes).toHaveText([current, next]);
  await picture(page, "maintenance");
  await notes.getByRole("link", { name: "n[1-3]" }).click();
  await expect(page.getByRole("row").getByRole("link")).toHaveText(["n1", "n2", "n3"]);
  await page.goBack();
  await notes.getByRole("link", { name: "Reservation firmware" }).click();
  await expect(row(page, "firmware")).toContainText("Upcoming");
});

test("a user sees no private maintenance, and GPU usage although the nodes are private", async ({ page }) => {
  sh('echo PrivateData=reservations,nodes >>"$SLURM_CONF"; muster config apply');
  await logIn(page, "bob");
  await expect(card(page, "Maintenance").locator("p")).toHaveText([/Reservation repair$/]);
  await expect(card(page, "GPUs in use, by account")).toContainText("physics");
  await logIn(page, "carol");
  await expect(card(page, "Maintenance")).toContainText("firmware");
  configure("/^PrivateData=/d");
  sh("for name in course later firmware repair; do scontrol delete Reservation=$name; done");
  await expect(card(page, "Maintenance")).toHaveCount(0);
});

test("a site that does not account for its GPUs is told so, and its jobs still show them", async ({ page }) => {
  configure("/^AccountingStorageTRES=/d");
  const options = { total: "--gpus=3", typed: "-p shared --gres=gpu:a100", tasks: "-n2 --gpus-per-task=1" };
  for (const [name, option] of Object.entries(options)) sh(`batch alice -H -J ${name} ${option}`);
  await logIn(page, "alice");
  await expect(card(page, "CPUs in use, by account")).toContainText("AccountingStorageTRES lacks gres/gpu");
  await expect(card(page, "My newest jobs").locator("td:nth-child(4)")).toHaveText(["2", "1", "3", "4"]);
  await visit(page, "usage?days=2");
  await expect(card(page, "CPU hours per hour")).toBeVisible();
  await expect(page.getByText("AccountingStorageTRES lacks gres/gpu")).toBeVisible();
});

test("a site without GPUs counts CPUs, although accounting tracks GPUs", async ({ page }) => {
  sh('cancel_all; : >"$DIR/etc/gres.conf"; echo AccountingStorageTRES=gres/gpu >>"$SLURM_CONF"');
  configure("/^NodeName=/s/ Gres=[^ ]*//");
  sh("batch carol -p cpu -c2 -t 60");
  await logIn(page, "carol");
  await expect(card(page, "CPUs in use, by account")).toContainText("physics");
  await expect(partition(page, "cpu")).toHaveText(["50% of 4 CPUs"]);
  await expect(page.locator("main")).not.toContainText("GPU");
  await picture(page, "without-gpus");
  for (const [view, text] of [
    ["usage?days=2", "CPU hours per hour"],
    ["timeline", "carol"],
    ["nodes?by=table", "CPUs allocated"],
  ]) {
    await visit(page, view);
    await expect(page.locator("main")).toContainText(text);
    await expect(page.locator("main table").last()).not.toContainText("GPU");
  }
});
