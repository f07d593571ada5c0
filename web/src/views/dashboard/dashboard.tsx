// The cluster at a glance.
import { count } from "../../parts/format";
import { Card, Heading, Loaded, Tile } from "../../parts/layout";
import { link } from "../../parts/route";
import { MapLegend, NodeMap, pitchFor } from "../nodes/map";
import { Allocation, useNodes } from "../nodes/node";
import { Attention } from "./attention";
import { useQueueCounts } from "./counts";
import { useEnded } from "./ended";
import { InUse } from "./in-use";
import { Maintenance } from "./maintenance";
import { OwnJobs } from "./own-jobs";
import { Partitions } from "./partitions";
import { QueueChart, Reasons } from "./queue";

const MAP_SIZE = { areaPx: 95_000, pitchMin: 5 };

export function Dashboard() {
  const counts = useQueueCounts();
  const nodeQuery = useNodes();
  const nodes = nodeQuery.data?.nodes;
  const ended = useEnded(Boolean(counts.path && nodeQuery.path));
  const tile = (title: string, state: string, jobs?: number) => (
    <Tile title={title} value={count(jobs)} href={link("jobs", { state })} />
  );
  return (
    <>
      <Heading title="Dashboard">
        <a class="button primary blue" href="#/submit">
          Submit a job
        </a>
      </Heading>
      <Maintenance />
      <div class="tiles">
        {tile("Running jobs", "RUNNING", counts.data?.running)}
        {tile("Pending jobs", "PENDING", counts.data?.pending)}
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
          <Attention ended={ended} nodes={nodes} counts={counts.data} />
        </Card>
        <InUse />
        <Card title="Queue" aside="Last day">
          <Loaded query={counts}>{() => <QueueChart />}</Loaded>
        </Card>
        <Card title="Partitions">
          <Partitions nodes={nodes} counts={counts.data} />
        </Card>
        <Card title="Why jobs wait">
          <Loaded query={counts}>{(it) => <Reasons counts={it} />}</Loaded>
        </Card>
      </div>
    </>
  );
}
