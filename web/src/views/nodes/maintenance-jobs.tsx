// The running jobs that reach into a maintenance: before it is made, and afterwards.
import { muster, type Paged } from "../../api/paths";
import { useQuery } from "../../api/query";
import { plural } from "../../parts/format";
import { Loaded } from "../../parts/layout";
import { Table } from "../../parts/table";
import { HOLDER_COLUMNS, type Holders } from "./holders";

export interface HitJob {
  id: string;
  maintenances: string[];
}

/** A query without a limit takes the request budget of the whole queue. */
const JOBS_MAX = 5_000;
/** A link would change the view behind the dialog. */
const PREVIEW_COLUMNS = HOLDER_COLUMNS.map((it, at) => (at ? it : { ...it, show: undefined }));

/** Without `id`, all jobs that the user may see. */
export const useHitJobs = (id?: string) =>
  useQuery<{ jobs: HitJob[] } & Paged>(
    muster("jobs", { job_id: id, fields: "id,maintenances", filter: "maintenances!=", limit: JOBS_MAX }),
    "samples",
  );

export function MaintenancesOfJob({ id }: { id: string }) {
  const names = new Set(useHitJobs(id).data?.jobs.flatMap((job) => job.maintenances));
  if (!names.size) return null;
  return (
    <p class="note red">
      It may still run when the maintenance <a href="#/reservations">{[...names].join(", ")}</a> has its nodes, and may
      be ended then.
    </p>
  );
}

/** `start` is in UNIX seconds. */
export function JobsInTheWay({ nodes, start }: { nodes: string; start: number }) {
  const query = useQuery<Holders>(muster("nodes/jobs", { nodes, maintenance_start: start }), "nodes");
  if (query.error) return <p class="note grey">The jobs on these nodes cannot be listed.</p>;
  return (
    <Loaded query={query}>
      {({ jobs }) =>
        jobs.length ? (
          <>
            <p class="note amber">{plural(jobs.length, "job")} may still run on these nodes at the start:</p>
            <Table columns={PREVIEW_COLUMNS} rows={jobs} empty="" />
          </>
        ) : (
          <p class="note grey">No running job reaches into this time.</p>
        )
      }
    </Loaded>
  );
}
