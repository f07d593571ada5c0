//! Stores energy in the rows of nodes and jobs. No decision depends on it, so no event wakes the scheduler or a watch.

use std::sync::Arc;

use muster_proto::durable::{Energy, NodeEnergy};

use crate::cluster::tables::changes::Table;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn edit_node_energy(&mut self, index: u32, change: impl FnOnce(&mut NodeEnergy)) {
        let Some(shared) = self.nodes.rows.get_mut(&index) else { return };
        change(Arc::make_mut(shared).row.energy.get_or_insert_default());
        self.changed.touch(Table::Nodes, index.to_be_bytes().to_vec());
    }

    /// `position`: among the nodes of the newest attempt.
    pub(crate) fn set_attempt_energy(&mut self, sluid: u64, position: usize, energy: Energy) {
        let attempt = self.jobs.rows.get_mut(&sluid).and_then(|job| Arc::make_mut(job).row.attempts.last_mut());
        let Some(part) = attempt.and_then(|attempt| attempt.nodes.get_mut(position)) else { return };
        part.energy = Some(energy);
        self.changed.touch(Table::Jobs, sluid.to_be_bytes().to_vec());
    }
}
