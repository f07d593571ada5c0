//! Skips a log entry that cannot be applied. An operator does this on every replica, while all of them are stopped.
//!
//! The entry keeps its index and term, but its command becomes `SkipEntry`. Replicas that join later receive this
//! command too. The same write changes the replica's mark, so that it accepts only replicas that skipped the same
//! entries (see `skips`).

use muster_proto::durable::{Batch, Channel, Command, Origin, SkipEntry, command::Body};
use prost::Message;

use super::BackupError;
use super::recover::log_end;
use crate::describe;
use crate::encoding::{LogRecord, Payload, SkipsRecord};
use crate::skips;
use crate::store::{self, Fact, LogOp, Store, StoreKind};

/// An entry that an operator wants to skip.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkippableEntry {
    /// Describes its commands and their senders. `None`: this replica has not received the entry yet.
    pub what: Option<String>,
    /// The last entry of the log.
    pub last_index: u64,
    /// The entry that the last process of this replica was applying when it ended; 0: none.
    pub ended_at: u64,
    /// It was skipped here before.
    pub skipped: bool,
}

/// Describes the entry that would be skipped. The replica must not run. Nothing is changed.
///
/// # Errors
/// The entry is applied already, cannot be skipped, or the store cannot be read.
pub fn skippable(kind: &StoreKind, index: u64) -> Result<SkippableEntry, BackupError> {
    with(kind, |store| Ok(found(store, index)?.0))
}

/// Skips log entry `index` on the replica of this store. The replica must not run. A second call changes nothing.
///
/// # Errors
/// As [`skippable`]. Nothing was changed then.
pub fn skip_entry(kind: &StoreKind, index: u64) -> Result<SkippableEntry, BackupError> {
    with(kind, |store| {
        let (entry, record, skips) = found(store, index)?;
        if !entry.skipped {
            write(store, index, record, skips)?;
        }
        Ok(entry)
    })
}

fn with<T>(kind: &StoreKind, work: impl FnOnce(&dyn Store) -> Result<T, BackupError>) -> Result<T, BackupError> {
    let store = store::open(kind)?;
    let done = work(&*store);
    store.close();
    done
}

fn found(store: &dyn Store, index: u64) -> Result<(SkippableEntry, Option<LogRecord>, SkipsRecord), BackupError> {
    let end = log_end(store)?.ok_or_else(|| BackupError::NoReplica { path: store.path() })?;
    if store.rows().applied()?.is_some_and(|applied| applied.at.index >= index) {
        return Err(BackupError::NotSkipped(format!(
            "entry {index} is applied here already. If the others skipped it, empty {}: this controller then joins as a \
             new one",
            store.path().display()
        )));
    }
    let (skips, record) = (skips::read_record(store)?, skips::read_entry(store, index)?);
    let mut skipped = skips.indices.contains(&index);
    let what = match &record {
        None => None,
        Some(LogRecord { payload: Some(Payload::Batch(batch)), .. }) => {
            // A replica that joined later has received `SkipEntry` from the others.
            skipped |= *batch == in_place_of(batch).encode_to_vec();
            Some(describe::entry(index, batch))
        }
        Some(_) => {
            return Err(BackupError::NotSkipped(format!("entry {index} is Raft's own: it cannot stop a controller")));
        }
    };
    let (last_index, ended_at) = (end.index, store.noted_applying()?);
    Ok((SkippableEntry { what, last_index, ended_at, skipped }, record, skips))
}

/// Replaces the entry and changes the mark, in one write.
fn write(store: &dyn Store, index: u64, record: Option<LogRecord>, mut skips: SkipsRecord) -> Result<(), BackupError> {
    skips.mark = skips::add(skips.mark, index);
    skips.indices.push(index);
    let mut ops = vec![LogOp::Set(Fact::Skips, skips.encode_to_vec())];
    if let Some(LogRecord { at, payload: Some(Payload::Batch(batch)) }) = record {
        let record = LogRecord { at, payload: Some(Payload::Batch(in_place_of(&batch).encode_to_vec().into())) };
        ops.push(LogOp::Put { index, record: record.encode_to_vec().into() });
    }
    let log = store.log();
    log.write(&ops)?;
    log.sync()?;
    store.note_applying(0)?;
    Ok(())
}

/// The replacement of a batch. It depends only on the batch, so it is the same on every replica.
fn in_place_of(batch: &[u8]) -> Batch {
    let origin = Origin { channel: Channel::Leader.into(), admin: true, ..Origin::default() };
    let skip = Command { origin: Some(origin), request: None, body: Some(Body::SkipEntry(SkipEntry {})) };
    Batch { commands: vec![skip], ..Batch::decode(batch).unwrap_or_default() }
}
