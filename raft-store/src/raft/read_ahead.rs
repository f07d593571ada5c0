//! The entries that openraft reads ahead of the state machine, without their commands.
//!
//! openraft keeps the entries that it applies in memory, and up to 1,024 more. It counts no bytes, and one command may have
//! 1 MiB. So it gets empty commands, and the state machine reads each command from the log just before it applies it. The
//! entry is still there, because it is committed, and is purged only after it was applied.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::{self, Stream, TryStreamExt};
use openraft::EntryPayload;

use super::log_storage::READ_BYTES_MAX;
use super::{Entry, Log};
use crate::command::Command;
use crate::store::failure;

/// Entries of one read. Other tasks run between two reads.
const READ_ENTRIES_MAX: u64 = 512;

/// The entries `from..to`, or up to the end of the log. Their commands are empty.
pub(super) fn without_commands(log: Arc<Log>, from: u64, to: u64) -> impl Stream<Item = io::Result<Entry>> {
    let reads = stream::try_unfold((log, from), move |(log, next)| async move {
        if next >= to || log.end().is_none_or(|end| end.index < next) {
            return io::Result::Ok(None);
        }
        if next > from {
            tokio::task::yield_now().await;
        }
        let entries = read(&log, next, to.min(next + READ_ENTRIES_MAX))?;
        let after = next + entries.len() as u64;
        let entries = stream::iter(entries.into_iter().map(without_command).map(io::Result::Ok));
        Ok(Some((entries, (log, after))))
    });
    reads.try_flatten()
}

/// Gives an entry of [`without_commands`] its command back.
pub(super) fn restore_command(log: &Log, entry: &mut Entry) -> io::Result<()> {
    if !matches!(entry.payload, EntryPayload::Normal(_)) {
        return Ok(());
    }
    let index = entry.log_id.index;
    let stored = read(log, index, index + 1)?.pop().filter(|stored| stored.log_id == entry.log_id);
    *entry = stored.ok_or_else(|| failure(format!("log entry {index} was replaced after its commit")))?;
    Ok(())
}

fn without_command(mut entry: Entry) -> Entry {
    if let EntryPayload::Normal(command) = &mut entry.payload {
        *command = Command::from_bytes(Bytes::new());
    }
    entry
}

/// Reads the first entries of `from..to`, at least one. Fails if an entry is missing.
fn read(log: &Log, from: u64, to: u64) -> io::Result<Vec<Entry>> {
    let mut entries = log.read(from, to, READ_BYTES_MAX)?;
    let consecutive = entries.iter().zip(from..).take_while(|(entry, index)| entry.log_id.index == *index).count();
    entries.truncate(consecutive);
    if entries.is_empty() {
        return Err(failure(format!("log entry {from} is missing")));
    }
    Ok(entries)
}
