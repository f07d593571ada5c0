//! When a change in the health of a controller gets an entry in the audit.
//!
//! A change counts after five seconds. After six changes within an hour, it counts only after ten minutes. So a
//! controller that flaps adds a few entries an hour, and its last condition is recorded all the same.

use muster_proto::durable::{ReplicaHealth, ReplicaRow};

use crate::cluster::tables::cluster::Cluster;

const SETTLED_MS: u64 = 5_000;
const SETTLED_WHILE_FLAPPING_MS: u64 = 600_000;
const FLAP_WINDOW_MS: u64 = 3_600_000;
/// So many changes within the window mean that a controller flaps.
const FLAP_CHANGES: usize = 6;

impl Cluster {
    /// Whether to record that a replica has had `health` for `lasted_ms`.
    pub fn is_health_due(&self, row: &ReplicaRow, health: ReplicaHealth, lasted_ms: u64, now_ms: u64) -> bool {
        let recorded = row.condition.clone().unwrap_or_default();
        let settled_ms = match (recorded.health(), health) {
            (ReplicaHealth::InRepair, ReplicaHealth::Well) => 0,
            _ if recent(&recorded.changes_ms, now_ms).len() >= FLAP_CHANGES => SETTLED_WHILE_FLAPPING_MS,
            _ => SETTLED_MS,
        };
        recorded.health() != health && lasted_ms >= settled_ms
    }

    /// The times of a replica's changes that still count, with one that is made now, and whether it then flaps.
    pub(crate) fn with_health_change(&self, row: &ReplicaRow) -> (Vec<u64>, bool) {
        let earlier = row.condition.as_ref().map_or(&[][..], |condition| &condition.changes_ms);
        let mut changes_ms = recent(earlier, self.now_ms());
        changes_ms.push(self.now_ms());
        changes_ms.drain(..changes_ms.len().saturating_sub(FLAP_CHANGES));
        let flaps = changes_ms.len() == FLAP_CHANGES;
        (changes_ms, flaps)
    }
}

/// Times from before a correction of cluster time may lie ahead, and do not count.
fn recent(changes_ms: &[u64], now_ms: u64) -> Vec<u64> {
    let window = now_ms.saturating_sub(FLAP_WINDOW_MS)..=now_ms;
    changes_ms.iter().copied().filter(|at_ms| window.contains(at_ms)).collect()
}
