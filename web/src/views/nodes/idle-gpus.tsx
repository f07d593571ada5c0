// The GPUs that are allocated and idle now, in the jobs that the user may cancel.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, MINOR, number, text } from "../../parts/column";
import { duration } from "../../parts/format";
import { Card, Loaded } from "../../parts/layout";
import { JobLink, NodeLinks } from "../../parts/links";
import { Table } from "../../parts/table";

interface IdleGpu {
  node: string;
  gpu: number;
  job: string;
  user: string;
  account: string;
  idle_s: number;
}

export interface IdleGpuList {
  summary: string;
  idle_gpus: number;
  unknown_gpus: number;
  unknown: { gpus: number; nodes: string; why: string }[];
  /** The longest time comes first. */
  gpus: IdleGpu[];
}

const COLUMNS: Column<IdleGpu>[] = [
  text("Node", (it) => it.node, { show: (it) => <NodeLinks list={it.node} /> }),
  text("GPU", (it) => `${it.gpu}`),
  text("Job", (it) => it.job, { show: (it) => <JobLink id={it.job} /> }),
  text("User", (it) => it.user),
  text("Account", (it) => it.account, MINOR),
  number("Idle for", (it) => it.idle_s, duration),
];

export function IdleGpus({ accounts = "", node = "" }: { accounts?: string; node?: string }) {
  const query = useQuery<IdleGpuList>(muster("idle-gpus", { accounts, node }), "samples");
  // After an error, the last answer no longer says what is idle now.
  const current = query.error ? { error: query.error } : query;
  return (
    <Card title="Idle GPUs now">
      <Loaded<IdleGpuList> query={current}>
        {({ summary, unknown, gpus }) => (
          <>
            <p>{summary}</p>
            {unknown.map((it) => (
              <p class="note grey">
                Unknown: {it.gpus} on <NodeLinks list={it.nodes} />. {it.why}
              </p>
            ))}
            {gpus.length > 0 && <Table columns={COLUMNS} rows={gpus} empty="" />}
          </>
        )}
      </Loaded>
    </Card>
  );
}
