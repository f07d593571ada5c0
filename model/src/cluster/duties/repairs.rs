//! When a controller may replace its store (P15, docs/internals/recovery.md#repairs).
//!
//! A fault that damages every store alike, such as a bug, must not be able to replace them one after the other. So
//! repairs are counted here, where all leaders agree on them.

use muster_proto::durable::ReplicaRow;

use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;

/// Repairs count for seven days.
const WINDOW_MS: u64 = 7 * 86_400_000;

/// Why no repair may begin now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RepairObstacle {
    /// The controllers differ in their versions, or the cluster lacks their feature level.
    Upgrade,
    /// The new store of the controller with this name does not vote yet.
    Unfinished(String),
    /// So many repairs have begun in seven days, and one more would not be a minority of the voters.
    TooMany(usize),
}

impl Cluster {
    /// `None`: a repair may begin.
    pub fn repair_obstacle(&self, voters: &[u64], now_ms: u64) -> Option<RepairObstacle> {
        if self.is_being_upgraded() {
            return Some(RepairObstacle::Upgrade);
        }
        let is_recent = |row: &&ReplicaRow| row.repair.is_some_and(|repair| now_ms < repair.began_ms + WINDOW_MS);
        let recent: Vec<&ReplicaRow> = self.replicas.iter().filter(is_recent).collect();
        if let Some(row) = recent.iter().find(|row| self.is_unfinished(row, voters)) {
            return Some(RepairObstacle::Unfinished(row.name.clone()));
        }
        let minority = voters.len().saturating_sub(1) / 2;
        if recent.len() >= minority {
            return Some(RepairObstacle::TooMany(recent.len()));
        }
        None
    }

    /// Whether `row` was retired for a repair, and nothing has taken its place since.
    pub fn awaits_successor(&self, row: &ReplicaRow) -> bool {
        let is_newest = self.replicas.iter().all(|other| other.name != row.name || other.replica <= row.replica);
        self.has_open_repair(row) && is_newest
    }

    fn has_open_repair(&self, row: &ReplicaRow) -> bool {
        row.repair.is_some_and(|repair| !repair.is_cancelled && repair.generation == self.meta.generation)
    }

    /// A repair also ends when an operator removes its controller.
    fn is_unfinished(&self, row: &ReplicaRow, voters: &[u64]) -> bool {
        let learns = |other: &ReplicaRow| other.name == row.name && !other.retired && !voters.contains(&other.replica);
        self.awaits_successor(row) || (self.has_open_repair(row) && self.replicas.iter().any(learns))
    }

    fn is_being_upgraded(&self) -> bool {
        let members: Vec<&ReplicaRow> = self.replicas.iter().filter(|row| !row.retired).collect();
        !self.has(Feature::Repairs)
            || members.iter().any(|row| row.feature_level != self.meta.feature_level)
            || members.windows(2).any(|pair| pair[0].version != pair[1].version)
    }
}
