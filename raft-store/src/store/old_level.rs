//! Recognises a store below the oldest feature level that this program runs.
//!
//! Its databases are opened for reading only, so a store that is refused keeps its bytes, and its own release can
//! still open it.

use std::io;
use std::path::Path;

use muster_model::cluster::{FEATURE_LEVEL_MIN, Table};
use muster_proto::durable::{Batch, command::Body};
use prost::Message;

use super::disk::{current_place, place_path};
use super::rocks_log::RocksLog;
use super::rocks_rows::RocksRows;
use super::{LogFiles, RowFiles, failure};
use crate::encoding::{AppliedRecord, LogRecord, MetaOutline, Payload};
use crate::errors::{OldLevel, OpenError};

/// `None`: this program can run the locked store in `directory`, or it is empty.
pub(super) fn find(directory: &Path) -> Result<Option<OldLevel>, OpenError> {
    let (level_of_rows, applied) = read_rows(directory)?;
    if level_of_rows.is_some_and(|level| level >= FEATURE_LEVEL_MIN) {
        return Ok(None);
    }
    let unapplied = read_log(directory, applied.as_ref())?;
    // A young cluster that was killed has flushed no row.
    let level = level_of_rows.or_else(|| founding_level(&unapplied.as_ref()?.batch));
    match level {
        Some(level) if level < FEATURE_LEVEL_MIN => {
            Ok(Some(OldLevel { level, unapplied: unapplied.map(|entry| entry.index) }))
        }
        _ => Ok(None),
    }
}

/// A log entry with commands that the rows lack.
pub(crate) struct UnappliedEntry {
    pub(crate) index: u64,
    batch: bytes::Bytes,
}

/// The first such entry. Raft's own entries do not count, because every release applies them alike.
pub(crate) fn first_unapplied(
    log: &dyn LogFiles,
    applied: Option<&AppliedRecord>,
) -> io::Result<Option<UnappliedEntry>> {
    let mut next = applied.map_or(0, |applied| applied.at.index + 1);
    while let Some(bytes) = log.read(next, u64::MAX, 0)?.into_iter().next() {
        let record = LogRecord::decode(bytes).map_err(failure)?;
        if let Some(Payload::Batch(batch)) = record.payload {
            return Ok(Some(UnappliedEntry { index: record.at.index, batch }));
        }
        next = record.at.index + 1;
    }
    Ok(None)
}

/// The feature level and the applied record of the flushed rows.
fn read_rows(directory: &Path) -> Result<(Option<u32>, Option<AppliedRecord>), OpenError> {
    if !directory.join("rows").exists() {
        return Ok((None, None));
    }
    let place = current_place(directory)?;
    let path = place_path(directory, place);
    if !is_database(&path) {
        return Ok((None, None));
    }
    let rows = RocksRows::open_read_only(&path, place)?;
    let damaged = |error: io::Error| OpenError::Damaged { path: directory.into(), why: error.to_string() };
    let meta = rows.get(Table::Meta, &[]).map_err(damaged)?;
    // A row without a level is damaged, and loading it says so.
    let level = meta.map(|meta| MetaOutline::level(&meta)).filter(|level| *level != 0);
    Ok((level, rows.applied().map_err(damaged)?))
}

fn read_log(directory: &Path, applied: Option<&AppliedRecord>) -> Result<Option<UnappliedEntry>, OpenError> {
    let path = directory.join("log");
    if !is_database(&path) {
        return Ok(None);
    }
    let log = RocksLog::open_read_only(&path, &directory.join("watermark"))?;
    first_unapplied(&log, applied).map_err(|error| OpenError::Io { path, why: error.to_string() })
}

/// RocksDB writes this file last when it creates a database.
fn is_database(path: &Path) -> bool {
    path.join("CURRENT").exists()
}

fn founding_level(batch: &[u8]) -> Option<u32> {
    match Batch::decode(batch).ok()?.commands.into_iter().next()?.body? {
        Body::FoundCluster(found) => Some(found.feature_level),
        _ => None,
    }
}
