//! The times without progress, or with idle GPUs, that the last heartbeat of each node has reported.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_model::cluster::Stall;
use muster_proto::wire::QuietTime;
use tokio::time::Instant;

/// Jobs of one node whose progress is watched: one for each thread of a large node.
const QUIET_TIMES_MAX: usize = 1_024;
/// A node that was silent for so long has missed a heartbeat. Its jobs may have waited for the network meanwhile.
const GAP: Duration = Duration::from_secs(10);

/// What one node has said about one job.
pub(crate) struct Quiet {
    pub(crate) stall: Stall,
    /// The stall together with the time before it in which there were only unclear signs of life.
    pub(crate) with_unclear: Stall,
    /// The time since the last gap in the node's heartbeats.
    pub(crate) heard: Stall,
}

/// By node index.
#[derive(Debug, Default)]
pub(super) struct QuietTimes(BTreeMap<u32, Report>);

#[derive(Debug)]
struct Report {
    arrived: Instant,
    gap_ended: Option<Instant>,
    times: Vec<QuietTime>,
}

impl QuietTimes {
    pub(super) fn replace(&mut self, node: u32, arrived: Instant, times: &[QuietTime]) {
        let gap_ended = match self.0.get(&node) {
            None if times.is_empty() => return,
            None => None,
            Some(last) if arrived.saturating_duration_since(last.arrived) >= GAP => Some(arrived),
            Some(last) => last.gap_ended,
        };
        let times = times.iter().take(QUIET_TIMES_MAX).copied().collect();
        self.0.insert(node, Report { arrived, gap_ended, times });
    }

    pub(super) fn get(&self, node: u32, sluid: u64, attempt: u32) -> Option<Quiet> {
        let report = self.0.get(&node)?;
        let time = report.times.iter().find(|time| time.sluid == sluid && time.attempt == attempt)?;
        let ms_since = |at: Instant| at.elapsed().as_millis() as u64;
        let until_ago_ms = ms_since(report.arrived).saturating_add(time.age_ms);
        let from_ago_ms = until_ago_ms.saturating_add(time.quiet_ms);
        Some(Quiet {
            stall: Stall { from_ago_ms, until_ago_ms },
            with_unclear: Stall { from_ago_ms: from_ago_ms.saturating_add(time.unclear_ms), until_ago_ms },
            heard: Stall::since(report.gap_ended.map_or(u64::MAX, ms_since)),
        })
    }

    pub(super) fn sluids(&self) -> BTreeSet<u64> {
        self.0.values().flat_map(|report| &report.times).map(|time| time.sluid).collect()
    }

    pub(super) fn retain(&mut self, exists: impl Fn(u32) -> bool) {
        self.0.retain(|node, _| exists(*node));
    }
}
