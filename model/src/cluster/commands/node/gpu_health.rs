//! `RecordGpuHealth`: sets a node to FAIL that has lost a GPU or has had a fatal error (`muster_gpu_faults`).

use muster_proto::durable::{FaultKind, GpuHealth, NodeBase, RecordGpuHealth};

use crate::cluster::command_result::{ReportResult, done};
use crate::cluster::lifecycle::recovery::faults::shortened;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

impl Node {
    /// Whether its row has this report already.
    pub fn has_gpu_health(&self, health: &GpuHealth) -> bool {
        self.gpu_health() == bounded(health)
    }

    fn gpu_health(&self) -> GpuHealth {
        self.row.fault_record.as_ref().and_then(|record| record.gpus.clone()).unwrap_or_default()
    }
}

impl Cluster {
    /// Only a new fault changes the state, so an administrator can resume the node after an error.
    pub(crate) fn record_gpu_health(&mut self, command: &RecordGpuHealth) -> ReportResult {
        self.check_epoch(command.node, command.epoch)?;
        let health = bounded(&command.health.clone().unwrap_or_default());
        let known = self.nodes.get(command.node).map(|node| node.gpu_health()).unwrap_or_default();
        if !health.lost.is_empty() && health.lost != known.lost {
            self.fail_for_gpu(command.node, &health.lost);
        } else if !health.error.is_empty() && health.error_ms != known.error_ms {
            self.fail_for_gpu(command.node, &health.error);
        }
        self.edit_node(command.node, |row| row.fault_record.get_or_insert_default().gpus = Some(health));
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    /// Whether the node is FAIL with the reason that its last fault of a GPU has given it.
    fn is_out_for_gpu(&self, index: u32) -> bool {
        let Some(node) = self.nodes.get(index).filter(|node| !node.row.drain) else { return false };
        let last = node.faults().iter().rfind(|fault| fault.kind() == FaultKind::Gpu);
        last.is_some_and(|fault| fault.detail == node.row.reason)
    }

    /// A node that is out of service for another reason keeps that.
    fn fail_for_gpu(&mut self, index: u32, why: &str) {
        let now = self.now_ms();
        let keeps_reason = self.keeps_reason(index) && !self.is_out_for_gpu(index);
        self.note_fault(index, FaultKind::Gpu, why);
        self.edit_node(index, |row| {
            row.fail = true;
            if !keeps_reason && row.base() != NodeBase::Down {
                why.clone_into(&mut row.reason);
                row.reason_uid = 0;
                row.reason_ms = now;
            }
        });
        self.leave_failing_node(index);
    }
}

fn bounded(health: &GpuHealth) -> GpuHealth {
    GpuHealth { lost: shortened(&health.lost), error: shortened(&health.error), error_ms: health.error_ms }
}
