//! `jobcomp/script`: the environment of its program.

use muster_dialect::time;
use muster_proto::durable::JobKind;

use super::record::Completion;
use crate::script::NO_VAL;

/// As `variable:column`.
const ALWAYS: &str = "ACCOUNT:Account CLUSTER:Cluster CONSTRAINTS:Feature DEPENDENCY:Dependency DERIVED_EC:DerivedEC \
    EXITCODE:exit_code GID:GroupID GROUPNAME:GroupName JOBID:JobID JOBNAME:Name ORIGINAL_SLUID:SLUID PARTITION:Partition QOS:QOS \
    RESERVATION:Reservation SLUID:SLUID UID:UserID USERNAME:UserName WORK_DIR:WorkDir";
const IF_SET: &str = "HETJOBID:HetJobID HETJOBOFFSET:HetJobOffset PACKJOBID:HetJobID PACKJOBOFFSET:HetJobOffset STDERR:StdErr \
    STDIN:StdIn STDOUT:StdOut";

impl Completion {
    pub fn variables(&self) -> Vec<(String, String)> {
        let (job, row, seconds) = (&self.job, &self.job.row, |ms: u64| (ms / 1_000).to_string());
        let derived = [
            ("ARRAYJOBID", row.array_job_id.to_string()),
            ("ARRAYTASKID", row.array_task.map_or(NO_VAL, i64::from).to_string()),
            ("BATCH", if job.spec.kind() == JobKind::Batch { "yes" } else { "no" }.to_owned()),
            ("DB_FLAGS", if self.nodes().is_empty() { "None".to_owned() } else { self.column("Flags") }),
            ("ELIGIBLE", seconds(row.eligible_ms)),
            ("END", seconds(row.end_ms)),
            ("JOBSTATE", self.state().to_owned()),
            ("LIMIT", self.limit_s().map_or_else(|| "UNLIMITED".to_owned(), time::long)),
            ("NODECNT", self.node_count().to_string()),
            ("NODES", self.nodes().to_owned()),
            ("PROCS", job.run_cpus().to_string()),
            ("SLURM_JOBCOMP_ID", self.id()),
            ("START", seconds(self.start_ms())),
            ("STATEREASONPREV", job.run_reason().into_owned()),
            ("SUBMIT", seconds(row.submit_ms)),
        ];
        let set = self.columns(IF_SET).filter(|(_, value)| !value.is_empty());
        self.columns(ALWAYS).chain(set).chain(derived).map(|(name, value)| (name.to_owned(), value)).collect()
    }
}
