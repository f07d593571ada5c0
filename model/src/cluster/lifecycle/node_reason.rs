//! The reason of a node that is drained or FAIL says why it must not run jobs. What happens to the node later leaves it.

use muster_proto::durable::FaultKind;

use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// Whether the node's reason stays when it is lost, returns, or has a further fault.
    pub(crate) fn keeps_reason(&self, index: u32) -> bool {
        let Some(node) = self.nodes.get(index) else { return false };
        node.row.drain || (node.row.fail && !node.row.reason.is_empty())
    }

    /// The reason of a drain that Muster lifts by itself does not stay, because the node would then be DOWN without any.
    pub(crate) fn keeps_reason_at_reboot(&self, index: u32) -> bool {
        let Some(node) = self.nodes.get(index) else { return false };
        self.keeps_reason(index) && node.row.reason != node.row.drain_auto
    }

    /// A drain has ended, and its reason is gone. A node that is still FAIL gets the reason of that fault.
    pub(crate) fn uncover_failure(&mut self, index: u32) {
        let Some(node) = self.nodes.get(index) else { return };
        if !node.row.fail || !node.row.reason.is_empty() {
            return;
        }
        let cause = node.faults().iter().rfind(|fault| matches!(fault.kind(), FaultKind::Gpu | FaultKind::Failing));
        let Some(fault) = cause.cloned() else { return };
        self.edit_node(index, |row| {
            row.reason = fault.detail;
            row.reason_ms = fault.at_ms;
        });
    }
}
