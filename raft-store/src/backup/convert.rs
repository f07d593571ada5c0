//! Gives the rows of a store or snapshot of format 1 to a converter, and stores the rows that it returns.
//!
//! Formats 1 and 2 differ in their rows and commands, and not in how rows are kept. This module knows only the latter.

use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use muster_model::cluster::{Changes, Cluster, Row, Table};
use muster_proto::format::{FORMAT, describe_other};
use prost::Message;

use super::BackupError;
use super::file::{Chunks, MAGIC, framed};
use super::lift::{Lifted, lift_store};
use crate::encoding::{
    AppliedRecord, ChunkBody, Footer, Header, KeyValue, MetaOutline, RowsOf, SnapshotChunk, seal_chunk,
};
use crate::errors::OLDER_RELEASES_PAGE;
use crate::raft::{CHUNK_ROW_BYTES_MAX, Received, RowReader};
use crate::store::{LogFiles, OlderStore, first_unapplied};

/// The format that is converted.
const OLD_FORMAT: u32 = 1;
/// Rows of one read of a store. A row of a script has up to 512 KiB.
const READ_ROWS: usize = 256;

/// Converts rows. It gets them table by table, in the order of [`Table::ALL`], and then `None`. It returns the new rows
/// that are complete, or refuses the data.
pub type Converter<'a> = &'a mut dyn FnMut(Option<Row>) -> Result<Vec<Row>, String>;

/// The result of a conversion.
#[derive(Debug)]
pub enum Conversion {
    /// The data needs no conversion, and was not changed.
    NotNeeded,
    /// The state as of the log entry `index`. `copy` is the folder that has the old store.
    Done {
        /// The last entry in the rows.
        index: u64,
        /// The new rows, loaded.
        cluster: Box<Cluster>,
        /// `None` for a snapshot, and for a store that had this program's format.
        copy: Option<PathBuf>,
        /// The feature level from which a store was lifted. `None` for a snapshot, which its restore lifts.
        old_level: Option<u32>,
    },
}

/// Converts the store of a controller that does not run, and lifts it to the oldest feature level. It keeps its identity
/// and its vote, so each controller of a cluster converts its own store, and they continue together.
///
/// # Errors
/// The store is in use, its log has commands that are not in its rows, or `convert` fails. It is unchanged then.
pub fn convert_store(directory: &Path, convert: Converter<'_>) -> Result<Conversion, BackupError> {
    if !directory.join("identity").exists() {
        return Err(BackupError::NoReplica { path: directory.into() });
    }
    let copy = match OlderStore::open(directory, OLD_FORMAT)? {
        Ok(store) => Some(convert_rows(store, convert)?),
        Err(FORMAT) => None,
        Err(other) => return Err(BackupError::Refused(describe_other(other))),
    };
    match lift_store(directory)? {
        Some(Lifted { index, cluster, old_level }) => {
            Ok(Conversion::Done { index, cluster: Box::new(cluster), copy, old_level })
        }
        None => Ok(Conversion::NotNeeded),
    }
}

/// Returns the folder that has the old store.
fn convert_rows(store: OlderStore, convert: Converter<'_>) -> Result<PathBuf, BackupError> {
    match fill_new_rows(&store, convert) {
        Ok(applied) => Ok(store.replace_rows(&applied)?),
        Err(error) => store.abandon().map_err(BackupError::from).and(Err(error)),
    }
}

fn fill_new_rows(store: &OlderStore, convert: Converter<'_>) -> Result<AppliedRecord, BackupError> {
    let applied = store.old_rows().applied()?;
    check_all_applied(store.log(), applied.as_ref())?;
    let applied = applied.ok_or_else(|| BackupError::Refused("it has no rows".into()))?;
    let mut new = NewRows { convert, cluster: Cluster::new() };
    for table in Table::ALL {
        let mut from = Vec::new();
        loop {
            let rows = store.old_rows().range(table, &from, None, READ_ROWS)?;
            let Some((last, _)) = rows.last() else { break };
            from = [&last[..], &[0]].concat();
            for (key, value) in rows {
                store.new_rows().fill(&new.take(Some(Row { table, key, value: Some(value) }))?)?;
            }
        }
    }
    store.new_rows().fill(&new.take(None)?)?;
    new.into_cluster()?;
    Ok(applied)
}

/// Only the old program can apply its commands, and dropping one could lose a change that was acknowledged.
fn check_all_applied(log: &dyn LogFiles, applied: Option<&AppliedRecord>) -> Result<(), BackupError> {
    let Some(index) = first_unapplied(log, applied)? else { return Ok(()) };
    Err(BackupError::Refused(format!(
        "entry {index} of its log is not applied, and only the version that wrote format {OLD_FORMAT} can apply it. Start \
         the old controllers again, wait for a leader, and stop them together with SIGTERM. Or leave this store out, \
         if the other controllers are a majority: {OLDER_RELEASES_PAGE} says how"
    )))
}

/// Writes the converted snapshot `source` to `target`.
///
/// # Errors
/// The snapshot is not whole, or `convert` fails. `target` is then no snapshot.
pub fn convert_snapshot(
    source: impl Read,
    target: impl Write,
    convert: Converter<'_>,
) -> Result<Conversion, BackupError> {
    let mut chunks = Chunks::open(source)?;
    let (header, mut reader) = RowReader::begin(&chunks.next()?).map_err(BackupError::Snapshot)?;
    let index = header.applied.at.index;
    let mut writer = SnapshotWriter::begin(target, Header { rows_format: FORMAT, ..header })?;
    let (mut new, mut sum) = (NewRows { convert, cluster: Cluster::new() }, 0u128);
    loop {
        let rows = match reader.take(&chunks.next()?).map_err(BackupError::Snapshot)? {
            Received::Rows(rows) => rows,
            Received::End { digest } if digest == sum.to_be_bytes() => break,
            Received::End { .. } => return Err(BackupError::Snapshot("its rows do not match its digest".into())),
        };
        for row in rows {
            let meta = row.value.as_deref().filter(|_| row.table == Table::Meta);
            if meta.is_some_and(|meta| MetaOutline::unmarked_format(meta) != OLD_FORMAT) {
                return Ok(Conversion::NotNeeded);
            }
            sum = sum.wrapping_add(if row.table.in_memory() { row.digest() } else { 0 });
            writer.add(new.take(Some(row))?)?;
        }
    }
    chunks.end()?;
    writer.add(new.take(None)?)?;
    let cluster = new.into_cluster()?;
    writer.end(cluster.digest())?;
    Ok(Conversion::Done { index, cluster: Box::new(cluster), copy: None, old_level: None })
}

/// Loads the converted rows as a controller would, so that data which no controller could open is refused.
struct NewRows<'a> {
    convert: Converter<'a>,
    cluster: Cluster,
}

impl NewRows<'_> {
    fn take(&mut self, old: Option<Row>) -> Result<Vec<Row>, BackupError> {
        let rows = (self.convert)(old).map_err(BackupError::Refused)?;
        let loaded = rows.iter().try_for_each(|row| self.cluster.load(row.clone()));
        loaded.map(|()| rows).map_err(|error| BackupError::Refused(error.to_string()))
    }

    fn into_cluster(mut self) -> Result<Cluster, BackupError> {
        self.cluster.loaded().map_err(|error| BackupError::Refused(error.to_string()))?;
        // The invariants are those of the levels that this program runs.
        let mut lifted = self.cluster.clone();
        lifted.lift(&mut Changes::default());
        match lifted.check().first() {
            Some(violation) => Err(BackupError::Refused(format!("the converted state is not valid: {violation}"))),
            None => Ok(self.cluster),
        }
    }
}

/// Writes rows in any order as a snapshot file. Successive rows of one table share a chunk.
struct SnapshotWriter<W> {
    target: W,
    sequence: u64,
    rows: u64,
    waiting: RowsOf,
    waiting_bytes: usize,
}

impl<W: Write> SnapshotWriter<W> {
    fn begin(mut target: W, header: Header) -> Result<Self, BackupError> {
        target.write_all(MAGIC)?;
        let mut writer = Self { target, sequence: 0, rows: 0, waiting: RowsOf::default(), waiting_bytes: 0 };
        writer.write(ChunkBody::Header(header)).map(|()| writer)
    }

    fn add(&mut self, rows: Vec<Row>) -> Result<(), BackupError> {
        for Row { table, key, value } in rows {
            if self.waiting.table != table as u32 || self.waiting_bytes >= CHUNK_ROW_BYTES_MAX {
                self.write_waiting()?;
            }
            let row = KeyValue { key, value: value.unwrap_or_default() };
            self.waiting_bytes += row.encoded_len();
            self.waiting.table = table as u32;
            self.waiting.rows.push(row);
            self.rows += 1;
        }
        Ok(())
    }

    fn end(mut self, digest: u128) -> Result<(), BackupError> {
        self.write_waiting()?;
        self.write(ChunkBody::Footer(Footer { rows: self.rows, digest: digest.to_be_bytes().to_vec() }))?;
        Ok(self.target.flush()?)
    }

    fn write_waiting(&mut self) -> Result<(), BackupError> {
        let rows = std::mem::take(&mut self.waiting);
        self.waiting_bytes = 0;
        if rows.rows.is_empty() { Ok(()) } else { self.write(ChunkBody::Rows(rows)) }
    }

    fn write(&mut self, body: ChunkBody) -> Result<(), BackupError> {
        let chunk = SnapshotChunk::new(self.sequence, body);
        self.sequence += 1;
        Ok(self.target.write_all(&framed(&seal_chunk(&chunk)))?)
    }
}
