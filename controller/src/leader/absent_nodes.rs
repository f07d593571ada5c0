//! The awake nodes on which no job may start, because this leader has no session with them
//! (docs/internals/failures.md#what-the-leader-cannot-hear).

use std::collections::BTreeSet;
use std::time::Duration;

use muster_model::cluster::{Cluster, Node};
use muster_model::sched::{Standing, withhold_starts};
use muster_proto::durable::CommitPlan;

use super::late_nodes::late_after;
use super::term::Term;

/// After an election, a node that is called comes within this time. Later, jobs take other nodes if they can.
const RETURN_WAIT: Duration = Duration::from_secs(2);

/// What the scheduler knows of absent nodes, by their indexes.
#[derive(Default)]
pub(super) struct AbsentNodes {
    /// The last plan had starts on these.
    awaited: BTreeSet<u32>,
    /// These have not returned in time.
    avoided: BTreeSet<u32>,
}

impl AbsentNodes {
    /// Whether a start waits for a session.
    pub(super) fn are_awaited(&self) -> bool {
        !self.awaited.is_empty()
    }

    /// Call this before a plan. It looks at all nodes only while some are known to be absent.
    pub(super) fn avoid(&mut self, term: &Term, standing: &mut Standing) {
        if self.are_awaited() || !self.avoided.is_empty() {
            self.avoided = term.member.local.read(|cluster| {
                let usable = cluster.nodes.iter().filter(|node| node.is_usable()).map(|node| node.index());
                let late = term.member.heartbeats.silent_among(usable, RETURN_WAIT).into_iter();
                late.filter(|index| cluster.nodes.get(*index).is_some_and(|it| is_absent(term, cluster, it))).collect()
            });
        }
        standing.avoid(&self.avoided);
    }

    /// Removes the starts on absent nodes from a plan, and has these nodes called.
    pub(super) fn withhold(&mut self, term: &Term, plan: &mut CommitPlan) {
        self.awaited = term
            .member
            .local
            .read(|cluster| withhold_starts(cluster, plan, &self.avoided, |node| is_absent(term, cluster, node)));
        term.member.sessions.set_awaited(self.awaited.clone());
    }
}

/// The session of a host that has lost its power stays open. So one counts as ended when three heartbeats are missing.
fn is_absent(term: &Term, cluster: &Cluster, node: &Node) -> bool {
    if !node.is_awake() || node.row.external {
        return false;
    }
    let last_frame = term.member.heartbeats.of(node.index()).zip(late_after(term, cluster));
    let is_heard = last_frame.is_some_and(|(frame, late)| frame.at.elapsed() < late * 2);
    !is_heard || term.member.sessions.epoch(node.index()) != Some(node.row.epoch)
}
