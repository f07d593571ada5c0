// One node, down to its cores and GPUs and the jobs that have them.
import { slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { may } from "../../api/session";
import { count, energy, mebibytes, time } from "../../parts/format";
import { Card, Facts, Heading, Loaded } from "../../parts/layout";
import { jobHref } from "../../parts/links";
import { link } from "../../parts/route";
import { Table } from "../../parts/table";
import { ConfirmDeadAction, FenceAction, NodeActions } from "./actions";
import { NodeEvents, NodeFaults } from "./faults";
import { type Holder, HOLDER_COLUMNS, useHolders } from "./holders";
import { IdleGpus } from "./idle-gpus";
import { Allocation, gpuCount, hasGpus, type Node, NodeState, useNodes } from "./node";

/** What only Slurm's record of a node has. */
interface Details {
  gres: string;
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

export function NodeDetail({ name }: { name: string }) {
  const query = useNodes(name);
  const record = useQuery<{ nodes: Details[] }>(slurm(["node", name]), "nodes");
  const [node] = query.data?.nodes ?? [];
  return (
    <Loaded query={{ data: node && record.data?.nodes[0], error: record.error ?? query.error }}>
      {(details) => node && <NodeView node={node} details={details} />}
    </Loaded>
  );
}

function NodeView({ node, details }: { node: Node; details: Details }) {
  const { name } = node;
  const holders = useHolders(name);
  const waitsForProof = holders.data?.jobs.some((job) => job.waits_for === "proof");
  return (
    <>
      <Heading title={`Node ${name}`} state={<NodeState node={node} />}>
        {may("manage_nodes") && <NodeActions name={name} canResume={node.is_resumable} />}
        {may("manage_cluster") && !node.is_being_fenced && <FenceAction name={name} />}
        {may("manage_nodes") && waitsForProof && <ConfirmDeadAction name={name} />}
      </Heading>
      {node.is_being_fenced && (
        <p class="note red">
          A fence of this node is open. The node cannot be resumed until that fence has ended or is cancelled.{" "}
          {may("manage_cluster") && <a href="#/fences">Fences</a>}
        </p>
      )}
      {node.reason && (
        <p class="note amber">
          <bdi>{node.reason}</bdi>{" "}
          <small>
            {details.reason_set_by_user} {time(details.reason_changed_at)}
          </small>
        </p>
      )}
      <div class="tiles">
        <Allocation nodes={[node]} />
      </div>
      <Loaded query={{ data: holders.data }}>{({ jobs }) => <Hardware {...{ node, details, jobs }} />}</Loaded>
      <Card title="Jobs" aside={<a href={link("history", { node: name, days: 30 })}>Earlier jobs</a>}>
        <Loaded query={holders}>
          {({ jobs }) => <Table columns={HOLDER_COLUMNS} rows={jobs} empty="No job that you may see runs here." />}
        </Loaded>
      </Card>
      {hasGpus(node) && <IdleGpus node={name} />}
      <NodeFaults name={name} />
      <NodeEvents name={name} />
      <Card title="Details">
        <Facts of={{ Partitions: node.partitions.join(", "), ...factsOf(details) }} />
      </Card>
    </>
  );
}

const factsOf = (node: Details) => ({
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

function Hardware({ node, details: { sockets, cores }, jobs }: { node: Node; details: Details; jobs: Holder[] }) {
  const onCore = (core: number) => jobs.filter((job) => job.cores.includes(core));
  const onGpu = (gpu: number) => jobs.filter((job) => job.gpus.includes(gpu));
  // A job keeps a GPU that was taken out of gres.conf.
  const gpus = Math.max(gpuCount(node), ...jobs.flatMap((job) => job.gpus.map((gpu) => gpu + 1)));
  return (
    <Card title="Cores and GPUs" aside="With the jobs that you may see">
      {gpus > 0 && <Units title="GPUs" noun="GPU" length={gpus} jobsOn={onGpu} />}
      <div class="stack cores">
        {/* A node that is configured only with CPUs has a socket for each core. */}
        {cores === 1 ? (
          <Units title="Cores" noun="Core" length={sockets} jobsOn={onCore} />
        ) : (
          Array.from({ length: sockets }, (_, socket) => (
            <Units
              title={`Socket ${socket}`}
              noun="Core"
              length={cores}
              jobsOn={(core) => onCore(socket * cores + core)}
            />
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
              <a href={jobHref(id)}>Job {id}</a>
            ))}
          </li>
        ))}
      </ol>
    </>
  );
}
