//! No job starts on an awake node that has no session with the leader
//! (docs/internals/failures.md#what-the-leader-cannot-hear).
//!
//! Such a node is planned like any other, and its placements are left out of the plan afterwards. So a job keeps its place,
//! and preempts nothing, if its nodes return a moment later than others.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_proto::durable::{CommitPlan, Placement};

use crate::cluster::{Cluster, Node};
use crate::resources::BitSet;
use crate::sched::pending_reason::{PendingReason, Shown, news};
use crate::sched::standing::Standing;

impl Standing {
    /// Jobs get the nodes with these indexes only if no others are free. Call this before each [`Standing::plan`].
    pub fn avoid(&mut self, nodes: &BTreeSet<u32>) {
        let positions: BitSet = nodes.iter().filter_map(|node| self.pool.inventory.position_of(*node)).collect();
        self.opened |= positions != self.pool.avoided;
        self.pool.avoided = positions;
    }
}

/// Removes the starts that need a node which `is_absent`, and returns the indexes of those nodes. A job that waits for `avoided`
/// nodes gets them as its reason.
pub fn withhold_starts(
    cluster: &Cluster,
    plan: &mut CommitPlan,
    avoided: &BTreeSet<u32>,
    is_absent: impl Fn(&Node) -> bool,
) -> BTreeSet<u32> {
    let first_component = |it: &Placement| cluster.jobs.get(it.sluid).map(|job| job.components().start);
    let are_components = |a: &Placement, b: &Placement| a.sluid != b.sluid && first_component(a) == first_component(b);
    let mut awaited = BTreeSet::new();
    let mut explained = BTreeSet::new();
    let mut may_start = Vec::with_capacity(plan.placements.len());
    for together in plan.placements.chunk_by(are_components) {
        let parts = together.iter().flat_map(|it| &it.allocation).flat_map(|allocation| &allocation.nodes);
        let nodes = parts.filter_map(|part| cluster.nodes.get(part.node));
        let absent: Vec<_> = nodes.filter(|node| is_absent(node)).collect();
        may_start.extend(together.iter().map(|_| absent.is_empty()));
        awaited.extend(absent.iter().map(|node| node.index()));
        let names: Vec<&str> = absent.iter().filter(|it| avoided.contains(&it.index())).map(|it| it.name()).collect();
        let sluid = together[0].sluid;
        if let Some(job) = cluster.jobs.get(sluid)
            && !names.is_empty()
            && explained.insert(sluid)
        {
            let reason = PendingReason::unavailable(&hostlist::fold(&names));
            plan.waiting_jobs.retain(|waiting| waiting.sluid != sluid);
            plan.waiting_jobs.extend(news(sluid, &Shown::of(&job.row), &reason, cluster.now_ms(), 0));
        }
    }
    let mut may_start = may_start.into_iter();
    plan.placements.retain(|_| may_start.next() == Some(true));
    awaited
}
