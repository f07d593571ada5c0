//! Metrics of jobs: in all, and by partition, user and account.

use muster_dialect::state::JobState;

use super::text::Text;
use crate::views::{JobCensus, JobCounts, Queue};

/// The end of a name, its help, and its value.
type Metric<T> = (&'static str, &'static str, fn(&T) -> u64);

/// Slurm has these for all jobs, and for those of each partition, user and account.
const OF_JOBS: &[Metric<JobCounts>] = &[
    ("", "Jobs in memory: finished ones stay for MinJobAge.", JobCounts::all),
    ("_bootfail", "Jobs in state BOOT_FAIL.", |it| it.in_state(JobState::BootFail)),
    ("_cancelled", "Jobs in state CANCELLED.", |it| it.in_state(JobState::Cancelled)),
    ("_completed", "Jobs in state COMPLETED.", |it| it.in_state(JobState::Completed)),
    ("_deadline", "Jobs in state DEADLINE.", |it| it.in_state(JobState::Deadline)),
    ("_failed", "Jobs in state FAILED.", |it| it.in_state(JobState::Failed)),
    ("_node_failed", "Jobs in state NODE_FAIL.", |it| it.in_state(JobState::NodeFail)),
    ("_outofmemory", "Jobs in state OUT_OF_MEMORY.", |it| it.in_state(JobState::OutOfMemory)),
    ("_pending", "Jobs in state PENDING.", |it| it.in_state(JobState::Pending)),
    ("_preempted", "Jobs in state PREEMPTED.", |it| it.in_state(JobState::Preempted)),
    ("_running", "Jobs in state RUNNING.", |it| it.in_state(JobState::Running)),
    ("_suspended", "Jobs in state SUSPENDED.", |it| it.in_state(JobState::Suspended)),
    ("_timeout", "Jobs in state TIMEOUT.", |it| it.in_state(JobState::Timeout)),
    ("_completing", "Jobs that are COMPLETING.", |it| it.completing),
    ("_configuring", "Jobs that are CONFIGURING.", |it| it.configuring),
    ("_finished", "Jobs that have ended.", JobCounts::finished),
    ("_hold", "Pending jobs that are held.", |it| it.held),
    ("_powerup_node", "Jobs that wait for their nodes to wake.", |it| it.waking),
    ("_requeued", "Pending jobs that have run before.", |it| it.requeued),
    ("_resizing", "Jobs that change their size. That takes no time, so there are none.", |_| 0),
    ("_started", "Jobs that have started.", |it| it.started),
    ("_cpus_alloc", "CPUs of running jobs.", |it| it.cpus),
    ("_gpus_alloc", "GPUs of running jobs.", |it| it.gpus),
    ("_memory_alloc", "Memory of running jobs, MiB.", |it| it.mem_mib),
    ("_nodes_alloc", "Nodes of running jobs. A shared node counts for each job.", |it| it.nodes),
];

const OF_QUEUE: &[Metric<Queue>] = &[
    ("slurm_partition_jobs_max_job_nodes", "The most nodes that a pending job may take.", |it| it.nodes.1),
    (
        "slurm_partition_jobs_max_job_nodes_nohold",
        "The most nodes that a pending job may take, without held jobs.",
        |it| it.nodes_not_held.1,
    ),
    ("slurm_partition_jobs_min_job_nodes", "The most nodes that a pending job needs.", |it| it.nodes.0),
    (
        "slurm_partition_jobs_min_job_nodes_nohold",
        "The most nodes that a pending job needs, without held jobs.",
        |it| it.nodes_not_held.0,
    ),
    ("slurm_partition_jobs_wait_part_node_limit", "Jobs that wait for PartitionNodeLimit.", |it| it.over_node_limit),
    ("muster_partition_longest_wait_seconds", "Longest wait of an eligible pending job.", |it| it.longest_wait_s),
];

/// `/metrics/jobs`
pub(super) fn of_all(text: &mut Text, jobs: &JobCensus) {
    OF_JOBS.iter().for_each(|(end, help, value)| text.gauge(&format!("slurm_jobs{end}"), help, value(&jobs.all)));
    let reasons = jobs.reasons.iter().map(|(reason, count)| (*reason, *count));
    text.gauges("muster_jobs_pending", "Pending jobs by their reason.", "reason", reasons);
}

/// `/metrics/jobs-users-accts`
pub(super) fn of_users_and_accounts(text: &mut Text, jobs: &JobCensus) {
    by_label(text, "user", "username", jobs.users.iter());
    by_label(text, "account", "account", jobs.accounts.iter());
}

/// The jobs of `/metrics/partitions`.
pub(super) fn of_partitions(text: &mut Text, jobs: &JobCensus) {
    by_label(text, "partition", "partition", jobs.partitions.iter().map(|(name, (counts, _))| (name, counts)));
    for (name, help, value) in OF_QUEUE {
        text.gauges(name, help, "partition", jobs.partitions.iter().map(|(of, (_, queue))| (&of[..], value(queue))));
    }
}

fn by_label<'a>(
    text: &mut Text,
    of: &str,
    label: &str,
    rows: impl Iterator<Item = (&'a String, &'a JobCounts)> + Clone,
) {
    for (end, help, value) in OF_JOBS {
        let rows = rows.clone().map(|(name, counts)| (name.as_str(), value(counts)));
        text.gauges(&format!("slurm_{of}_jobs{end}"), help, label, rows);
    }
}
