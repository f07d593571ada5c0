//! `ResumeNodes`: `ResumeAfter` of `scontrol update` ends a drain or a DOWN state by itself.

use std::sync::Arc;

use muster_dialect::state::NodeUpdate;
use muster_proto::durable::NodeRow;

use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::lifecycle::recovery::bad_nodes::MAY_FAIL_JOBS;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

/// Nodes that one command resumes.
const RESUMED_MAX: usize = 1_000;

impl Cluster {
    /// Those whose time has passed at `now_ms`.
    pub fn nodes_to_resume(&self, now_ms: u64) -> impl Iterator<Item = &Arc<Node>> {
        let is_due = move |row: &NodeRow| row.resume_after.is_some_and(|it| it.at_ms() <= now_ms);
        self.nodes.iter().filter(move |node| is_due(&node.row)).take(RESUMED_MAX)
    }

    /// A node stays drained if Muster has found a fault on it since.
    pub(crate) fn resume_due_nodes(&mut self) -> CommandResult {
        let is_sound = |row: &NodeRow| row.drain_auto.is_empty() || row.drain_auto.starts_with(MAY_FAIL_JOBS);
        let due = self.nodes_to_resume(self.now_ms()).map(|node| (node.index(), is_sound(&node.row)));
        for (index, is_sound) in due.collect::<Vec<_>>() {
            self.edit_node(index, |row| row.resume_after = None);
            if is_sound && self.check_wish(index, Some(NodeUpdate::Resume)).is_ok() {
                self.grant_wish(index, Some(NodeUpdate::Resume));
            }
        }
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }
}
