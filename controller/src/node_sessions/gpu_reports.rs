//! Which GPUs were idle or busy at the last heartbeat of each node.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_dialect::timing::HEARTBEAT_MS_MAX;
use muster_proto::durable::GpuActivity;
use muster_proto::wire::AttemptGpus;
use tokio::time::Instant;

/// A node that has missed two heartbeats says nothing about the present.
pub(super) const REPORT_AGE_MAX: Duration = Duration::from_millis(3 * HEARTBEAT_MS_MAX as u64);
/// GPUs that are kept of one node. It is far more than a machine has.
const REPORTED_GPUS_MAX: usize = 1_024;

/// By node index. Only nodes with measured GPUs have an entry.
#[derive(Debug, Default)]
pub(super) struct GpuReports(BTreeMap<u32, Report>);

#[derive(Debug)]
struct Report {
    arrived: Instant,
    /// Each with the SLUID and the attempt that has it.
    gpus: Vec<((u64, u32), GpuActivity)>,
}

impl GpuReports {
    pub(super) fn replace(&mut self, node: u32, arrived: Instant, attempts: &[AttemptGpus]) {
        if attempts.is_empty() {
            self.0.remove(&node);
            return;
        }
        let gpus = attempts.iter().flat_map(|it| it.gpus.iter().map(move |gpu| ((it.sluid, it.attempt), *gpu)));
        self.0.insert(node, Report { arrived, gpus: gpus.take(REPORTED_GPUS_MAX).collect() });
    }

    pub(super) fn get(&self, node: u32, sluid: u64, attempt: u32, now: Instant) -> Vec<GpuActivity> {
        let Some(report) = self.0.get(&node) else { return Vec::new() };
        if now.saturating_duration_since(report.arrived) > REPORT_AGE_MAX {
            return Vec::new();
        }
        report.gpus.iter().filter(|(holder, _)| *holder == (sluid, attempt)).map(|(_, gpu)| *gpu).collect()
    }

    pub(super) fn retain(&mut self, exists: impl Fn(u32) -> bool) {
        self.0.retain(|node, _| exists(*node));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_counts_only_for_its_attempt_and_while_it_is_recent() {
        let now = Instant::now();
        let gpu = GpuActivity { index: 3, idle_ms: Some(9) };
        let mut reports = GpuReports::default();
        reports.replace(1, now, &[AttemptGpus { sluid: 7, attempt: 1, gpus: vec![gpu] }]);
        assert_eq!(reports.get(1, 7, 1, now), [gpu]);
        assert!(reports.get(1, 7, 2, now).is_empty());
        assert!(reports.get(1, 7, 1, now + 2 * REPORT_AGE_MAX).is_empty());
        reports.replace(1, now, &[]);
        assert!(reports.0.is_empty());
    }
}
