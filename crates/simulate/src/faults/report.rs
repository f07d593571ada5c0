//! The result of a replay, for a terminal and as JSON.

use std::fmt;

use serde::Serialize;

use super::file::FaultTrace;
use super::replay::{FENCE_S, LOST_AFTER_S, LOST_EARLY_AFTER_S, RELEASE_S, SMALL_HOURS_MAX, Workload};

/// What one replay has counted.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Loss {
    pub(super) length_s: u64,
    /// The time in which the large job did not compute.
    pub(super) lost_s: u64,
    pub(super) restarts: u32,
    pub(super) holds: u32,
    /// Small jobs that have started, and the sum of their waits.
    pub(super) small_jobs: u64,
    pub(super) small_wait_s: u64,
}

/// The time that the large job has lost, without and with the settings for recovery.
#[derive(Clone, Debug, Serialize)]
pub struct FaultReport {
    faults: usize,
    length_s: u64,
    nodes: u32,
    job_nodes: u32,
    pub(super) settings: [SettingLoss; 2],
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct SettingLoss {
    setting: &'static str,
    restarts: u32,
    holds: u32,
    pub(super) lost_s: u64,
    lost_node_hours: u64,
    other_jobs: u64,
    other_mean_wait_s: u64,
}

impl FaultReport {
    pub(super) fn new(trace: &FaultTrace, workload: Workload, [without, with]: [Loss; 2]) -> Self {
        let figures = |setting, loss: Loss| SettingLoss {
            setting,
            restarts: loss.restarts,
            holds: loss.holds,
            lost_s: loss.lost_s,
            lost_node_hours: loss.lost_s * u64::from(workload.job_nodes) / 3_600,
            other_jobs: loss.small_jobs,
            other_mean_wait_s: loss.small_wait_s / loss.small_jobs.max(1),
        };
        Self {
            faults: trace.count(),
            length_s: with.length_s,
            nodes: workload.nodes,
            job_nodes: workload.job_nodes,
            settings: [figures("plain requeue", without), figures("--auto-resume", with)],
        }
    }
}

impl fmt::Display for FaultReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { faults, nodes, job_nodes, .. } = self;
        let days = self.length_s as f64 / 86_400.0;
        writeln!(f, "{faults} faults in {days:.1} days, under one job on {job_nodes} of {nodes} nodes\n")?;
        writeln!(f, "SETTING        RESTARTS  HELD  LOST HOURS  OF ALL TIME  NODE HOURS  OTHER JOBS  THEIR WAIT")?;
        for it in &self.settings {
            let hours = it.lost_s as f64 / 3_600.0;
            let percent = 100.0 * it.lost_s as f64 / self.length_s.max(1) as f64;
            let wait = muster_dialect::time::short(it.other_mean_wait_s);
            write!(f, "{:<13} {:>9} {:>5} {hours:>11.1} {percent:>10.2} %", it.setting, it.restarts, it.holds)?;
            writeln!(f, " {:>11} {:>11} {wait:>11}", it.lost_node_hours, it.other_jobs)?;
        }
        writeln!(
            f,
            "\nLost time is from a fault until the job runs again. The work since its last checkpoint is lost in both cases."
        )?;
        writeln!(
            f,
            "Jobs of one node and up to {SMALL_HOURS_MAX} hours fill the other nodes, and are not preempted. A held job waits for {RELEASE_S} s."
        )?;
        writeln!(
            f,
            "A silent node is lost after {LOST_AFTER_S} s, or after {LOST_EARLY_AFTER_S} s with --auto-resume, and fenced in {FENCE_S} s."
        )
    }
}
