//! What is needed to judge the recorded result of a run.

use std::collections::BTreeSet;

use muster_proto::durable::EndCause;

/// One run in a replica's history.
#[derive(Clone, Debug)]
pub struct RecordedRun {
    /// Sluid and number of the attempt.
    pub id: (u64, u32),
    /// Name of the job.
    pub name: String,
    /// Why it ended.
    pub cause: EndCause,
    /// The status of wait(2).
    pub wait_status: u32,
    /// When it ended in cluster time, as virtual ms.
    pub end_ms: u64,
    /// Whether the job has a script of its own, and may be requeued.
    pub may_requeue: bool,
    /// Whether the job waited again afterwards.
    pub is_requeued: bool,
}

/// What a run of the simulation has recorded for the checker of P14.
#[derive(Debug, Default)]
pub struct ResultsSeen {
    /// SLUIDs of the jobs whose times are checked. They run into an outage of all nodes, while no clock jumps.
    pub timed_jobs: BTreeSet<u64>,
    /// `SlurmdTimeout` of these jobs, ms.
    pub timeout_ms: u64,
    /// SLUIDs of the jobs whose exit the controllers had recorded when they lost their disks.
    pub exited_before_restore: BTreeSet<u64>,
}
