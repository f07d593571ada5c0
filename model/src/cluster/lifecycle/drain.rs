//! Drains a node without an operator.

use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// Sets a drain that Muster also lifts. An operator's reason is not replaced.
    pub(crate) fn drain_by_itself(&mut self, index: u32, why: &str) {
        let now = self.now_ms();
        self.edit_node(index, |row| {
            let is_own_reason = row.reason == row.drain_auto;
            row.drain = true;
            if row.reason.is_empty() || is_own_reason {
                why.clone_into(&mut row.reason);
                row.reason_uid = 0;
                row.reason_ms = now;
            }
            why.clone_into(&mut row.drain_auto);
        });
    }
}
