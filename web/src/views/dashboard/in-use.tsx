// The GPUs or CPUs that each account has used in the last two days.
import { Tabs } from "../../parts/filters";
import { now } from "../../parts/format";
import { Card, Loaded } from "../../parts/layout";
import { resourceName } from "../../parts/resources";
import { parameter } from "../../parts/route";
import { UNTRACKED_GPUS, useMainResource } from "../accounts/main-resource";
import { UsageChart, useUsage } from "../accounts/usage";

/** A site with GPUs can switch to CPUs, because the chart of GPUs lacks the jobs that have none. */
export function InUse() {
  const main = useMainResource();
  const wanted = parameter("tres") === "cpu" ? "cpu" : main?.tres;
  const query = useUsage(wanted, Math.floor(now.peek() / 3600 - 48) * 3600);
  const aside = (
    <>
      Last two days
      {main && main.tres !== "cpu" && (
        <Tabs
          name="tres"
          label="Resource"
          options={[
            ["", resourceName(main.tres)],
            ["cpu", resourceName("cpu")],
          ]}
        />
      )}
    </>
  );
  return (
    <Card title={wanted ? `${resourceName(wanted)} in use, by account` : "In use, by account"} aside={aside}>
      <Loaded query={query}>{(report) => <UsageChart report={report} />}</Loaded>
      {main?.hasUntrackedGpus && <small>{UNTRACKED_GPUS}</small>}
    </Card>
  );
}
