//! `ResumeNodes`: `ResumeAfter` of `scontrol update` ends a drain or a DOWN state by itself.

use std::sync::Arc;

use muster_dialect::state::NodeUpdate;
use muster_proto::durable::{FaultKind, NodeBase, NodeFault, NodeRow};

use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::lifecycle::recovery::bad_nodes::MAY_FAIL_JOBS;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::{NOT_RESPONDING, Node};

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
            let gpu_fault = self.gpu_fault_during_wait(index);
            self.edit_node(index, |row| row.resume_after = None);
            if self.is_paused_for_failures(index) || gpu_fault.is_some() {
                self.lift_only_pause(index, gpu_fault);
            } else if is_sound && self.check_wish(index, Some(NodeUpdate::Resume)).is_ok() {
                self.grant_wish(index, Some(NodeUpdate::Resume));
            }
        }
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    fn is_paused_for_failures(&self, index: u32) -> bool {
        self.nodes.get(index).is_some_and(|node| node.row.drain_auto.starts_with(MAY_FAIL_JOBS))
    }

    /// The fault for which the node was set to FAIL since `ResumeAfter` was given.
    fn gpu_fault_during_wait(&self, index: u32) -> Option<NodeFault> {
        let node = self.nodes.get(index).filter(|node| node.row.fail)?;
        let since_ms = node.row.resume_after?.since_ms;
        node.faults().iter().rfind(|fault| fault.kind() == FaultKind::Gpu && fault.at_ms >= since_ms).cloned()
    }

    /// Ends the pause of `muster_suspect_nodes`. A node that has become DOWN or FAIL meanwhile stays so, with that cause.
    fn lift_only_pause(&mut self, index: u32, gpu_fault: Option<NodeFault>) {
        self.lift_drain(index, |cause| cause.starts_with(MAY_FAIL_JOBS));
        let now = self.now_ms();
        self.edit_node(index, |row| {
            if row.reason.is_empty() && (row.fail || row.base() == NodeBase::Down) {
                row.reason = gpu_fault.map_or_else(|| NOT_RESPONDING.to_owned(), |fault| fault.detail);
                row.reason_ms = now;
            }
        });
    }
}
