// One node, down to its cores and GPUs and the jobs that have them.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { may } from "../../api/session";
import { count, energy, mebibytes, time } from "../../parts/format";
import { Card, Facts, Heading, Loaded } from "../../parts/layout";
import { expandRanges } from "../../parts/lists";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { idOf, type Job, JOB_FIELDS } from "../jobs/job";
import { ConfirmDeadAction, FenceAction, NodeActions } from "./actions";
import { NodeEvents, NodeFaults } from "./faults";
import { HOLDER_COLUMNS, useHolders } from "./holders";
import { IdleGpus } from "./idle-gpus";
import { Allocation, gpuCount, isResumable, type Node, NodeState } from "./node";

interface FullNode extends Node {
  sockets: number;
  cores: number;
  threads: number;
  cpu_load: number;
  energy: { current_watts: number; consumed_energy: number };
  free_mem: number | null;
  boot_time: number;
  active_features: string[];
  operating_system: string;
  reservation: string;
  comment: string;
  reason_set_by_user: string;
  reason_changed_at: number;
}

interface Socket {
  index: number;
  cores: { index: number; status: string[] }[];
}

/** `gres_detail` has the order of `allocation`. */
interface PlacedJob extends Job {
  gres_detail: string[];
  job_resources: { nodes: { allocation: { name: string; sockets: Socket[] }[] } };
}

/** A query without a limit takes the request budget of the whole queue. */
const JOBS_MAX = 5_000;

export function NodeDetail({ name }: { name: string }) {
  const query = useQuery<{ nodes: FullNode[] }>(slurm(["node", name]), "nodes");
  const filter = ["job_state=RUNNING|SUSPENDED|COMPLETING", `job_resources.nodes.allocation.name=${name}`];
  const placed = useQuery<{ jobs: PlacedJob[] }>(
    slurm("jobs", { filter, fields: `${JOB_FIELDS},gres_detail,job_resources`, limit: JOBS_MAX }),
    "nodes",
  );
  const holders = useHolders(name);
  const waitsForProof = holders.data?.jobs.some((job) => job.waits_for === "proof");
  return (
    <Loaded query={query}>
      {({ nodes: [node] }) =>
        node && (
          <>
            <Heading title={`Node ${name}`} state={<NodeState node={node} />}>
              {may("manage_nodes") && <NodeActions name={name} canResume={isResumable(node)} />}
              {may("manage_cluster") && <FenceAction name={name} />}
              {may("manage_nodes") && waitsForProof && <ConfirmDeadAction name={name} />}
            </Heading>
            {node.reason && (
              <p class="note amber">
                <bdi>{node.reason}</bdi>{" "}
                <small>
                  {node.reason_set_by_user} {time(node.reason_changed_at)}
                </small>
              </p>
            )}
            <div class="tiles">
              <Allocation nodes={[node]} />
            </div>
            <Loaded query={placed}>{({ jobs }) => <Hardware node={node} jobs={jobs} />}</Loaded>
            <Card title="Jobs" aside={<a href={link("history", { node: name })}>Earlier jobs</a>}>
              <Loaded query={holders}>
                {({ jobs }) => (
                  <Table columns={HOLDER_COLUMNS} rows={jobs} empty="No job that you may see runs here." />
                )}
              </Loaded>
            </Card>
            {gpuCount(node.gres) > 0 && <IdleGpus node={name} />}
            <NodeFaults name={name} />
            <NodeEvents name={name} />
            <Card title="Details">
              <Facts of={factsOf(node)} />
            </Card>
          </>
        )
      }
    </Loaded>
  );
}

const factsOf = (node: FullNode) => ({
  Partitions: node.partitions.join(", "),
  Features: node.active_features.join(", "),
  GRES: node.gres,
  "Threads per core": node.threads,
  Load: node.boot_time && count(node.cpu_load / 100),
  "Free memory": mebibytes(node.free_mem),
  "Power draw": node.energy.current_watts && `${count(node.energy.current_watts)} W`,
  "Energy used": energy(node.energy.consumed_energy || null),
  Booted: time(node.boot_time),
  System: node.operating_system,
  Reservation: node.reservation,
  Comment: node.comment,
});

function Hardware({ node, jobs }: { node: FullNode; jobs: PlacedJob[] }) {
  const shares = jobs.map((job) => {
    const { allocation } = job.job_resources.nodes;
    const at = allocation.findIndex(({ name }) => name === node.name);
    const gpus = [...(job.gres_detail[at] ?? "").matchAll(/(?:^|,)gpu[^,]*\(IDX:([^)]*)/g)].map((match) => match[1]);
    return { id: idOf(job), sockets: allocation[at]?.sockets ?? [], gpus: expandRanges(gpus.join()) };
  });
  const hasCore = ({ cores }: Socket, core: number) =>
    cores.some((it) => it.index === core && !it.status.includes("UNALLOCATED"));
  const onCore = (socket: number, core: number) =>
    shares.filter(({ sockets }) => sockets.some((it) => it.index === socket && hasCore(it, core)));
  const onGpu = (gpu: number) => shares.filter(({ gpus }) => gpus.includes(`${gpu}`));
  return (
    <Card title="Cores and GPUs" aside="With the jobs that you may see">
      {gpuCount(node.gres) > 0 && <Units title="GPUs" noun="GPU" length={gpuCount(node.gres)} jobsOn={onGpu} />}
      <div class="stack cores">
        {/* A node that is configured only with CPUs has a socket for each core. */}
        {node.cores === 1 ? (
          <Units title="Cores" noun="Core" length={node.sockets} jobsOn={(socket) => onCore(socket, 0)} />
        ) : (
          Array.from({ length: node.sockets }, (_, socket) => (
            <Units title={`Socket ${socket}`} noun="Core" length={node.cores} jobsOn={(core) => onCore(socket, core)} />
          ))
        )}
      </div>
    </Card>
  );
}

function Units({
  title,
  noun,
  length,
  jobsOn,
}: {
  title: string;
  noun: string;
  length: number;
  jobsOn: (unit: number) => { id: string }[];
}) {
  return (
    <>
      <small>{title}</small>
      <ol class="units" aria-label={title}>
        {Array.from({ length }, (_, unit) => (
          <li>
            <small>
              {noun} {unit}
            </small>
            {jobsOn(unit).map(({ id }) => (
              <a href={link(["jobs", id])}>Job {id}</a>
            ))}
          </li>
        ))}
      </ol>
    </>
  );
}
