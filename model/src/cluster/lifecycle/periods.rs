//! Usage for reports: counts nodes, reservations and waiting jobs.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::{ReservationFlag, UsageSubject, usage_subject::Kind};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;
use crate::resources::Tres;

/// Waiting jobs that are examined. More of them rarely find anything idle.
const WAITING_COUNTED_MAX: usize = 5_000;

impl Cluster {
    /// Counts the nodes, and what jobs wait for, since the last `AdvanceUsage`.
    pub(crate) fn count_site(&mut self) {
        let (from_s, to_s) = (self.meta.usage_ms / 1_000, self.now_ms() / 1_000);
        if from_s == 0 {
            return;
        }
        let inventory = self.inventory();
        // These count with their reservation, also while they are down.
        let active = self.reservations.in_force().iter().filter(|it| it.is_active(self.now_ms()));
        let parts = active.filter(|it| it.has(ReservationFlag::Maint)).flat_map(|it| &it.row.nodes);
        let maintained: BTreeSet<u32> = parts.map(|part| part.node).collect();
        let mut sums =
            BTreeMap::from([(Kind::Total, Tres { licenses: inventory.licenses.clone(), ..Tres::default() })]);
        for node in self.nodes.iter().filter(|node| !node.row.removed && !self.is_in_slurm(node)) {
            let total = self.node_tres(node);
            if let Some(kind) = unavailable(node).filter(|_| !maintained.contains(&node.index())) {
                sums.entry(kind).or_default().add(&total);
            }
            sums.entry(Kind::Total).or_default().add(&total);
        }
        let waits = |eligible_ms: u64| eligible_ms != 0 && eligible_ms / 1_000 <= from_s;
        let waiting =
            self.jobs.startable().take(WAITING_COUNTED_MAX).filter(|job| !job.is_held() && waits(job.row.eligible_ms));
        let waiting: Tres = waiting.map(|job| job.requested_tres(&inventory)).sum();
        sums.insert(Kind::Overcommitted, waiting);
        for (kind, tres) in sums {
            self.count_time(&of_site(kind), &tres, from_s, to_s);
        }
        self.count_reserved(from_s, to_s);
    }
}

pub(super) fn of_site(kind: Kind) -> UsageSubject {
    UsageSubject { kind: kind.into(), ..UsageSubject::default() }
}

/// A node with jobs counts as available, even if it is drained. A cloud node that is off counts as planned down.
fn unavailable(node: &Node) -> Option<Kind> {
    let is_away = node.is_cloud() && !node.is_awake();
    let is_down = (is_away || !node.is_usable()) && node.allocations.is_empty();
    is_down.then_some(if node.row.maint || is_away { Kind::PlannedDown } else { Kind::Down })
}
