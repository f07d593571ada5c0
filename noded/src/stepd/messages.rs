//! Messages among a job's own processes are no sign of life: a launcher such as torchrun keeps answering its agents while the
//! ranks hang.
//!
//! Linux counts all bytes that a process writes, and does not say where they go. So bytes count as messages only as far as they
//! are seen again: on a connection within the job, or as bytes that the step has read.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::descriptors::{Connection, Descriptors};

/// Bytes between two readings that may have gone through pipes. What the step has read beyond that is input from files.
const PIPED_BYTES_MAX: u64 = 4 << 10;
/// Beyond so many bytes of messages, the counters have to agree. Otherwise send(2) could hide the write of a checkpoint.
const SMALL_BYTES_MAX: u64 = 1 << 20;
/// They agree if they differ by at most one such part.
const TOLERANCE_PART: u64 = 16;
/// If only send(2) was used, fewer bytes to another host between two readings are the heartbeats of a monitor.
const UPLOAD_BYTES_MIN: u64 = 16 << 10;

/// The counters of one process, from its start.
#[derive(Default)]
pub(super) struct Traffic {
    /// Bytes that it and its reaped children have passed to write(2). Linux does not count send(2).
    pub(super) written: u64,
    pub(super) read: u64,
    /// Bytes that it has written to files. Some file systems, such as tmpfs, do not count them.
    pub(super) stored: u64,
    pub(super) open: Descriptors,
    /// Bytes of messages in the last interval that `written` lacked. The counters are not read at one instant.
    pub(super) credit: u64,
}

/// Whether each connection of a step leads to a process of its job.
#[derive(Default)]
pub(super) struct Peers(BTreeMap<Connection, bool>);

impl Peers {
    /// `processes`: those of the step, by pid. Other steps are searched only for a connection that is new.
    /// `nodes`: the addresses of the job's nodes.
    pub(super) fn find(processes: &[(i32, &Descriptors)], before: &Self, nodes: &BTreeSet<IpAddr>) -> Self {
        let own_ends = |all: &mut dyn Iterator<Item = &Descriptors>| {
            let mut ends = BTreeSet::new();
            ends.extend(all.flat_map(|open| open.sent.keys()).map(|it| Connection { own: it.peer, peer: it.own }));
            ends
        };
        let within_step = own_ends(&mut processes.iter().map(|(_, open)| *open));
        let mut within_job = None;
        let mut peers = Self::default();
        for (pid, open) in processes {
            for connection in open.sent.keys() {
                let is_own = if !is_local(connection) {
                    nodes.contains(&connection.peer.ip())
                } else if within_step.contains(connection) {
                    true
                } else if let Some(known) = before.0.get(connection) {
                    *known
                } else {
                    within_job
                        .get_or_insert_with(|| own_ends(&mut Descriptors::of_job(*pid).iter()))
                        .contains(connection)
                };
                peers.0.insert(*connection, is_own);
            }
        }
        peers
    }
}

impl Traffic {
    /// Whether the process has sent bytes since `before` to another host that is not known as a node of the job.
    pub(super) fn sends_to_unknown_host(&self, before: &Self, peers: &Peers) -> bool {
        let mut active =
            self.open.sent.iter().filter(|(connection, sent)| before.open.sent.get(connection) != Some(sent));
        active.any(|(connection, _)| !is_local(connection) && peers.0.get(connection) != Some(&true))
    }

    /// Whether the process has written more than messages since `before`. `step_read`: the bytes that the step has read meanwhile.
    pub(super) fn shows_life(&mut self, before: &Self, peers: &Peers, step_read: u64) -> bool {
        let written = self.written.saturating_sub(before.written);
        let mut messages = if self.open.has_channel { step_read.min(PIPED_BYTES_MAX) } else { 0 };
        for (connection, sent) in &self.open.sent {
            let bytes = sent.saturating_sub(before.open.sent.get(connection).copied().unwrap_or(0));
            if peers.0.get(connection) == Some(&true) {
                messages += bytes;
            } else if bytes >= UPLOAD_BYTES_MIN || (bytes != 0 && (written != 0 || is_local(connection))) {
                return true;
            }
        }
        self.credit = messages.saturating_sub(written);
        let has_moved = !self.open.positions.is_subset(&before.open.positions);
        let is_explained = if messages > SMALL_BYTES_MAX {
            written.abs_diff(messages) <= messages / TOLERANCE_PART
        } else {
            written <= messages + before.credit
        };
        // A write to a mapped file shows only in `stored`.
        self.stored != before.stored || (written != 0 && (has_moved || !is_explained))
    }
}

fn is_local(connection: &Connection) -> bool {
    connection.peer.ip().is_loopback() || connection.peer.ip() == connection.own.ip()
}
