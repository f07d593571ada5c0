// The cluster at a glance.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { userName } from "../../api/session";
import { count, now } from "../../parts/format";
import { Card, Heading, Loaded, Tile } from "../../parts/layout";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { UsageChart, useUsage } from "../accounts/usage";
import { BRIEF_COLUMNS, type Job, JOB_FIELDS } from "../jobs/job";
import { MapLegend, NodeMap, pitchFor } from "../nodes/map";
import { Allocation, useNodes } from "../nodes/node";
import { Attention } from "./attention";
import { countIn, useCensus } from "./census";
import { Partitions } from "./partitions";
import { QueueChart, Reasons } from "./queue";

const MAP_SIZE = { areaPx: 95_000, pitchMin: 5 };
const OWN_JOBS_MAX = 5;

export function Dashboard() {
  const census = useCensus();
  const nodeQuery = useNodes();
  const nodes = nodeQuery.data?.nodes;
  const tile = (title: string, state: string) => (
    <Tile title={title} value={count(countIn(census.data, state))} href={link("jobs", { state })} />
  );
  return (
    <>
      <Heading title="Dashboard">
        <a class="button primary blue" href="#/submit">
          Submit a job
        </a>
      </Heading>
      <div class="tiles">
        {tile("Running jobs", "RUNNING")}
        {tile("Pending jobs", "PENDING")}
        {nodes && <Allocation nodes={nodes} href="#/nodes" />}
      </div>
      <OwnJobs user={userName()} />
      <div class="columns">
        <Card title="Nodes" aside={count(nodes?.length)}>
          <Loaded query={nodeQuery}>
            {({ nodes }) => (
              <>
                <NodeMap nodes={nodes} pitch={pitchFor(nodes.length, MAP_SIZE)} />
                <MapLegend nodes={nodes} />
              </>
            )}
          </Loaded>
        </Card>
        <Card title="Needs attention">
          <Attention nodes={nodes} census={census.data} />
        </Card>
        <Card title="CPUs in use, by account" aside="Last two days">
          <Loaded query={useUsage(Math.floor(now.peek() / 3600 - 48) * 3600)}>
            {(report) => <UsageChart report={report} />}
          </Loaded>
        </Card>
        <Card title="Queue" aside="Last day">
          <Loaded query={census}>{() => <QueueChart />}</Loaded>
        </Card>
        <Card title="Partitions">
          <Partitions nodes={nodes} census={census.data} />
        </Card>
        <Card title="Why jobs wait">
          <Loaded query={census}>{(it) => <Reasons census={it} />}</Loaded>
        </Card>
      </div>
    </>
  );
}

/** It is left out for a user without jobs. */
function OwnJobs({ user }: { user: string }) {
  const path = slurm("jobs", { filter: `user_name=${user}`, fields: JOB_FIELDS, sort: "-job_id", limit: OWN_JOBS_MAX });
  const jobs = useQuery<{ jobs: Job[] }>(path, "jobs").data?.jobs ?? [];
  if (!jobs.length) return null;
  return (
    <Card title="My newest jobs" aside={<a href={link("jobs", { user })}>All my jobs</a>}>
      <Table columns={BRIEF_COLUMNS} rows={jobs} empty="" />
    </Card>
  );
}
