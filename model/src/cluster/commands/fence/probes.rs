//! `RecordFenceProbe`: what a fence device has answered when it was asked for its state.

use muster_proto::durable::{DeviceProbe, FenceProbeRow, FenceRow, ProbeAnswer, RecordFenceProbe};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::commands::fence::operation::shortened;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn record_fence_probe(&mut self, command: &RecordFenceProbe) -> ReportResult {
        let node = &command.node;
        if self.fence_device(node, &command.device).is_none() {
            return Err(stale("fence.conf has no agent for it any more"));
        }
        let mut devices = self.fence_probes.get(node).map(|row| row.devices.clone()).unwrap_or_default();
        let was_distrusted = devices.iter().any(|probe| probe.device == command.device && probe.is_distrusted);
        devices.retain(|probe| probe.device != command.device && self.fence_device(node, &probe.device).is_some());
        devices.push(DeviceProbe {
            device: command.device.clone(),
            asked_ms: self.now_ms(),
            answer: command.answer,
            error: shortened(&command.error),
            is_distrusted: match command.answer() {
                ProbeAnswer::On => false,
                ProbeAnswer::FalselyOff => true,
                ProbeAnswer::Off | ProbeAnswer::Failed => was_distrusted,
            },
        });
        self.fence_probes.put(node.clone(), FenceProbeRow { node: node.clone(), devices }, &mut self.changed);
        Ok(done())
    }

    /// The agent of a device of the operation's level whose "off" is no proof.
    pub(super) fn distrusted_agent(&self, row: &FenceRow) -> Option<String> {
        let mut devices = self.devices_of(self.nodes.get(row.node)?).filter(|it| it.device.level == row.level);
        devices.find(|it| it.probe.is_some_and(|probe| probe.is_distrusted)).map(|it| it.device.agent.clone())
    }

    /// A fence may have shown that a device fails or lies. The next probe tells which one.
    pub(super) fn probe_again(&mut self, node: &String) {
        self.fence_probes.edit(node, &mut self.changed, |row| {
            for probe in &mut row.devices {
                probe.asked_ms = 0;
            }
        });
    }
}
