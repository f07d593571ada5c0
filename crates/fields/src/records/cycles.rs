//! What follows from the counters of the scheduling cycles.

use muster_proto::wire::StatsText;

/// Means since the statistics were reset.
#[derive(Clone, Copy, Debug)]
pub struct Cycles {
    pub mean_us: u64,
    /// Jobs that a cycle has looked at.
    pub mean_depth: u64,
    /// Of the controller that answers.
    pub per_minute: u64,
}

impl Cycles {
    pub fn of(stats: &StatsText) -> Self {
        let counters = stats.counters.unwrap_or_default();
        let mean = |total: u64| total.checked_div(counters.plans).unwrap_or(0);
        let minutes = stats.now_ms.saturating_sub(stats.since_ms) / 60_000;
        Self {
            mean_us: mean(counters.plan_us_total),
            mean_depth: mean(counters.plan_depth_total),
            per_minute: stats.scheduling_cycles.unwrap_or_default().count / minutes.max(1),
        }
    }
}
