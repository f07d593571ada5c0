//! `RebootNodes`: `scontrol reboot`.

use muster_dialect::errno;
use muster_proto::durable::{NodeBase, NodeRow, Origin, RebootNodes, reboot::Next};

use crate::cluster::command_result::{CommandResult, done, require_admin};
use crate::cluster::lifecycle::reboot::is_rebooting;
use crate::cluster::tables::cluster::Cluster;

/// The reason of a reboot, bytes. Each of its nodes stores it.
const REBOOT_REASON_BYTES_MAX: usize = 1_024;

impl Cluster {
    pub(crate) fn reboot_nodes(&mut self, origin: &Origin, command: &RebootNodes) -> CommandResult {
        require_admin(origin)?;
        self.require_reboot_program()?;
        if command.reason.len() > REBOOT_REASON_BYTES_MAX {
            return Err(errno::ESLURM_PATHNAME_TOO_LONG.into());
        }
        let now = self.now_ms();
        for index in self.listed_nodes(&command.names)? {
            // A sleeping node boots when it is resumed.
            if self.nodes.get(index).is_some_and(|node| node.is_awake() && !self.is_in_slurm(node)) {
                self.edit_node(index, |row| request(row, command, origin.uid, now));
            }
        }
        Ok(done())
    }
}

fn request(row: &mut NodeRow, command: &RebootNodes, by_uid: u32, now: u64) {
    if is_rebooting(row) || row.external || row.base() == NodeBase::Future {
        return;
    }
    let reboot = row.reboot.get_or_insert_default();
    reboot.set_next(if command.asap && command.next() == Next::Unchanged { Next::Resume } else { command.next() });
    reboot.drained |= command.asap && !row.drain;
    row.drain |= command.asap;
    let reason = match command.reason.as_str() {
        "" if !row.reason.is_empty() => return,
        "" if command.asap => "Reboot ASAP",
        "" => "reboot requested",
        reason => reason,
    };
    (row.reason, row.reason_uid, row.reason_ms) = (reason.to_owned(), by_uid, now);
}
