//! The allocated resources, and the variables that describe them to a command.

use muster_dialect::cpus_per_node;
use muster_proto::wire::{JobInfo, StepPlace};

use crate::connect::{Reporter, Variables};

/// A job that holds its nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Granted {
    pub(crate) job_id: u32,
    pub(crate) sluid: u64,
    pub(crate) info: JobInfo,
    pub(crate) nodes: Vec<StepPlace>,
}

impl Granted {
    /// Number of nodes.
    pub(crate) fn node_count(&self) -> u32 {
        self.info.num_nodes.max(u32::try_from(self.nodes.len()).unwrap_or(u32::MAX))
    }

    /// The line of `srun -v` from which wrappers read the job id.
    pub(crate) fn report(&self, reporter: Reporter) {
        let allocation = self.info.row.as_ref().and_then(|row| row.attempts.last()?.allocation.as_ref());
        let runs = allocation.iter().flat_map(|all| all.nodes.chunk_by(|one, next| one.cpus == next.cpus));
        let cpus: Vec<String> = runs.map(|run| format!("{}(x{})", run[0].cpus, run.len())).collect();
        let (id, count, nodes) = (self.job_id, self.node_count(), &self.info.nodes);
        reporter.verbose(&format!("jobid {id}: nodes({count}):`{nodes}', cpu counts: {}", cpus.join(",")));
    }

    /// `SLURM_*` of a shell that works in the allocation.
    pub(crate) fn name(&self, cluster: &str, out: &mut Variables) {
        let row = self.info.row.clone().unwrap_or_default();
        let spec = row.spec.clone().unwrap_or_default();
        let shares = row.attempts.last().and_then(|attempt| attempt.allocation.clone()).unwrap_or_default().nodes;
        let id = self.job_id.to_string();
        let count = self.node_count().to_string();
        let tasks: Vec<u32> = shares.iter().map(|share| share.tasks).collect();
        let cpus: Vec<u32> = shares.iter().map(|share| share.task_cpus()).collect();
        if spec.request.ntasks_set || spec.request.ntasks_per_node != 0 {
            ["SLURM_NTASKS", "SLURM_NPROCS"]
                .into_iter()
                .for_each(|name| out.set(name, self.info.num_tasks.to_string()));
        }
        if let Some((name, size)) = muster_dialect::variables::segment_size(spec.segment_size()) {
            out.set(name, size);
        }
        for (name, value) in [
            ("SLURM_CLUSTER_NAME", cluster.to_owned()),
            ("SLURM_JOB_ID", id.clone()),
            ("SLURM_JOBID", id),
            ("SLURM_JOB_NAME", spec.name),
            ("SLURM_JOB_ACCOUNT", spec.policy.account),
            ("SLURM_JOB_QOS", spec.policy.qos),
            ("SLURM_JOB_PARTITION", self.info.effective_partition.clone()),
            ("SLURM_JOB_NODELIST", self.info.nodes.clone()),
            ("SLURM_NODELIST", self.info.nodes.clone()),
            ("SLURM_JOB_NUM_NODES", count.clone()),
            ("SLURM_NNODES", count),
            ("SLURM_JOB_CPUS_PER_NODE", cpus_per_node::print(&cpus)),
            ("SLURM_TASKS_PER_NODE", cpus_per_node::print(&tasks)),
            ("SLURM_JOB_RESERVATION", spec.policy.reservation),
            ("SLURM_SUBMIT_DIR", spec.exec.work_dir),
            ("SLURM_SUBMIT_HOST", spec.alloc_host),
        ] {
            if !value.is_empty() {
                out.set(name, value);
            }
        }
    }
}
