//! What is recorded about a job that recovers by itself, and about nodes that fail every job.

use std::collections::{BTreeMap, BTreeSet};

/// `--max-restarts` of a job whose script always fails.
pub const HOPELESS_RESTARTS: u32 = 2;

/// Empty in a run without such a job.
#[derive(Debug, Default)]
pub struct TrainingSeen {
    /// The job, which has its nodes for itself.
    pub sluid: Option<u64>,
    /// Whether its script fails in every run.
    pub is_hopeless: bool,
    /// Its attempts whose script has hung.
    pub hung: BTreeSet<u32>,
    /// Its attempts that the cluster has ended for a hang.
    pub ended_as_hung: BTreeSet<u32>,
    /// Periods in which it waited to restart, although enough nodes were idle.
    pub needless_waits: Vec<(u64, u64)>,
    /// The user of each job of a stream, by sluid.
    pub owners: BTreeMap<u64, u32>,
    /// Nodes that the cluster has drained because jobs failed there.
    pub drained: BTreeSet<String>,
    /// By sluid and attempt: the restraint that had kept the node of a failed launch in service before it was placed.
    /// `None`: Slurm's rule, which drains a node at its first failure, costs this launch too.
    pub failed_launches: BTreeMap<(u64, u32), Option<&'static str>>,
}
