//! Runs with a job that recovers by itself: its kinds, the faults that only it meets, and what is recorded about it.

pub(super) mod outages;
mod strikes;
pub(super) mod watch;

use super::chance::Dice;
use super::faults::{Fault, What};
use super::site::Shape;

/// Nodes of the job.
pub(crate) const JOB_NODES: u32 = 3;
/// Nodes of the cluster, at least: the job still fits if two of them fail.
pub(crate) const NODES_MIN: usize = 5;
/// `SlurmdTimeout`: so long that a silent node of the job is lost before it.
pub(crate) const SLURMD_TIMEOUT_S: u32 = 8;
/// `LeaseSec`: the shortest that this time-out allows.
pub(crate) const LEASE_S: u32 = 6;
/// Lines of slurm.conf. Every attempt is short here, so `MaxBatchRequeue` is high.
pub(crate) const CONF: &str =
    "SlurmctldParameters=enable_expedited_requeue,muster_gpu_faults,muster_suspect_nodes\nMaxBatchRequeue=100\n";

/// What is submitted beside the usual jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Training {
    /// A long job with `--auto-resume` and `--hang-timeout`.
    Resumes,
    /// A long job with `--requeue=expedite`, which is held after a bad exit of its own.
    Expedited,
    /// A job with `--auto-resume` whose script always fails.
    Hopeless,
    /// Many short jobs of so many users, and no others.
    Stream(u32),
    /// Healthy jobs with `--auto-resume` and `--hang-timeout` on most nodes. They meet only outages that hit many nodes.
    Fleet,
}

/// The faults that a seed adds for the job. At most one node loses a GPU, because nothing repairs it.
pub(super) fn plan(seed: u64, shape: &Shape) -> Vec<Fault> {
    if shape.training.is_none() || !shape.faults {
        return Vec::new();
    }
    let mut dice = Dice::new(seed, "training");
    let kinds = [
        What::SilentNode(dice.index(shape.nodes)),
        What::LoseGpu(dice.index(shape.nodes)),
        What::HangScript,
        What::FailScript,
    ];
    let at_some_time =
        |what| Fault { at_ms: dice.between(500, shape.safety_ms), for_ms: dice.between(1_000, 7_000), what };
    kinds.into_iter().map(at_some_time).collect()
}
