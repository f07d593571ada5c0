//! Recognises a store below the oldest feature level that this program runs.
//!
//! Its databases are opened for reading only, so a store that is refused keeps its bytes, and its own release can
//! still open it.

use std::io;
use std::path::Path;

use bytes::Bytes;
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
    let path = directory.join("log");
    if !is_database(&path) {
        return Ok(level_of_rows.map(|level| OldLevel { level, unapplied: None }));
    }
    let log = RocksLog::open_read_only(&path, &directory.join("watermark"))?;
    find_in_log(&log, level_of_rows, applied.as_ref()).map_err(|error| OpenError::Io { path, why: error.to_string() })
}

/// The first entry with commands that the rows lack. Raft's own entries do not count: every release applies them alike.
pub(crate) fn first_unapplied(log: &dyn LogFiles, applied: Option<&AppliedRecord>) -> io::Result<Option<u64>> {
    let from = applied.map_or(0, |applied| applied.at.index + 1);
    Ok(next_batch(log, from)?.map(|(index, _)| index))
}

fn find_in_log(
    log: &dyn LogFiles,
    level_of_rows: Option<u32>,
    applied: Option<&AppliedRecord>,
) -> io::Result<Option<OldLevel>> {
    let level = match level_of_rows {
        Some(level) => Some(level),
        // A young cluster that was killed has flushed no row. If its log is damaged, the start of Raft says so.
        None => first_level(log).unwrap_or(None),
    };
    match level {
        Some(level) if level < FEATURE_LEVEL_MIN => {
            Ok(Some(OldLevel { level, unapplied: first_unapplied(log, applied)? }))
        }
        _ => Ok(None),
    }
}

/// The level of the first batch that names one, which is the founding. A leader may have proposed others before it.
fn first_level(log: &dyn LogFiles) -> io::Result<Option<u32>> {
    let mut from = 0;
    while let Some((index, bytes)) = next_batch(log, from)? {
        let batch = Batch::decode(bytes).unwrap_or_default();
        let level = match batch.commands.first().and_then(|command| command.body.as_ref()) {
            Some(Body::FoundCluster(found)) => found.feature_level,
            _ => batch.feature_level,
        };
        if level != 0 {
            return Ok(Some(level));
        }
        from = index + 1;
    }
    Ok(None)
}

/// The first entry with commands from the index `from` on.
fn next_batch(log: &dyn LogFiles, mut from: u64) -> io::Result<Option<(u64, Bytes)>> {
    while let Some(bytes) = log.read(from, u64::MAX, 0)?.into_iter().next() {
        let record = LogRecord::decode(bytes).map_err(failure)?;
        if let Some(Payload::Batch(batch)) = record.payload {
            return Ok(Some((record.at.index, batch)));
        }
        from = record.at.index + 1;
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

/// RocksDB writes this file last when it creates a database.
pub(super) fn is_database(path: &Path) -> bool {
    path.join("CURRENT").exists()
}
