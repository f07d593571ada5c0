// The cluster at a glance.
import { count, now } from "../../parts/format";
import { Card, Heading, Loaded, Tile } from "../../parts/layout";
import { link } from "../../parts/route";
import { UsageChart, useUsage } from "../accounts/usage";
import { MapLegend, NodeMap, pitchFor } from "../nodes/map";
import { Allocation, useNodes } from "../nodes/node";
import { Attention } from "./attention";
import { countIn, useCensus } from "./census";
import { useEnded } from "./ended";
import { OwnJobs } from "./own-jobs";
import { Partitions } from "./partitions";
import { QueueChart, Reasons } from "./queue";

const MAP_SIZE = { areaPx: 95_000, pitchMin: 5 };

export function Dashboard() {
  const census = useCensus();
  const nodeQuery = useNodes();
  const nodes = nodeQuery.data?.nodes;
  const ended = useEnded(Boolean(census.path && nodeQuery.path));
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
      <OwnJobs ended={ended.own} />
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
          <Attention ended={ended} nodes={nodes} census={census.data} />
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
