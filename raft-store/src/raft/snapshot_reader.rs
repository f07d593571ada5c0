//! Reads the chunks of a snapshot: into rows of any format, and from those into a state.

use std::io;

use muster_model::cluster::{Cluster, FEATURE_LEVEL_MAX, Row, Table};
use muster_proto::format::{FORMAT, describe_other};

use crate::encoding::{ChunkBody, Footer, Header, KeyValue, MetaOutline, PartOf, open_chunk};

/// The version of chunks that every release reads.
pub(super) const PLAIN_CHUNKS: u32 = 1;
/// The version whose chunks after the header may be compressed. Add another if older replicas cannot read new chunks.
pub(super) const COMPRESSED_CHUNKS: u32 = 2;
/// Largest row that is received in parts, bytes.
const ROW_BYTES_MAX: usize = 256 << 20;

/// What a chunk has completed.
pub(crate) enum Received {
    Rows(Vec<Row>),
    /// All rows have come. The sender's state had this digest.
    End {
        digest: Vec<u8>,
    },
}

/// Puts rows together from chunks, and checks that none is missing.
pub(crate) struct RowReader {
    sequence: u64,
    rows: u64,
    /// The received parts of a large row.
    part: Option<Row>,
}

impl RowReader {
    /// Reads the first chunk.
    pub(crate) fn begin(chunk: &[u8]) -> Result<(Header, RowReader), String> {
        let ChunkBody::Header(header) = open_chunk(chunk, 0)? else {
            return Err("a snapshot begins without its header".into());
        };
        if header.rows_format > FORMAT {
            return Err(describe_other(header.rows_format));
        }
        if ![PLAIN_CHUNKS, COMPRESSED_CHUNKS].contains(&header.format) {
            return Err(format!("its chunks have version {}: use the newer version of Muster", header.format));
        }
        Ok((header, RowReader { sequence: 1, rows: 0, part: None }))
    }

    /// Reads the next chunk.
    pub(crate) fn take(&mut self, chunk: &[u8]) -> Result<Received, String> {
        let body = open_chunk(chunk, self.sequence)?;
        self.sequence += 1;
        let rows: Vec<Row> = match body {
            ChunkBody::Header(_) => return Err("a snapshot has two headers".into()),
            ChunkBody::Rows(_) | ChunkBody::Footer(_) if self.part.is_some() => {
                return Err("the end of a row is missing".into());
            }
            ChunkBody::Rows(part) => {
                let table = table_of(part.table)?;
                part.rows.into_iter().map(|KeyValue { key, value }| Row { table, key, value: Some(value) }).collect()
            }
            ChunkBody::Part(part) => self.add_part(part)?.into_iter().collect(),
            ChunkBody::Footer(Footer { rows, digest }) if rows == self.rows => return Ok(Received::End { digest }),
            ChunkBody::Footer(footer) => return Err(format!("{} rows of {} came", self.rows, footer.rows)),
        };
        self.rows += rows.len() as u64;
        Ok(Received::Rows(rows))
    }

    /// Returns the row if this was its last part.
    fn add_part(&mut self, part: PartOf) -> Result<Option<Row>, String> {
        let table = table_of(part.table)?;
        let row = self.part.get_or_insert_with(|| Row { table, key: part.key.clone(), value: Some(Vec::new()) });
        let value = row.value.get_or_insert_default();
        if (row.table, &row.key) != (table, &part.key) || value.len() + part.piece.len() > ROW_BYTES_MAX {
            return Err("parts of a row do not fit together".into());
        }
        value.extend_from_slice(&part.piece);
        Ok(self.part.take_if(|_| part.ends))
    }
}

fn table_of(number: u32) -> Result<Table, String> {
    let table = Table::ALL.into_iter().find(|table| *table as u32 == number);
    table.ok_or_else(|| format!("table {number} is unknown"))
}

/// Loads the state from the chunks of a snapshot, and checks that its digest is the one that the sender had.
pub(crate) struct SnapshotLoader {
    reader: RowReader,
    cluster: Cluster,
}

impl SnapshotLoader {
    /// Reads the first chunk. The caller must check the cluster id and the generation in the header.
    pub(crate) fn begin(chunk: &[u8]) -> Result<(Header, SnapshotLoader), String> {
        let (header, reader) = RowReader::begin(chunk)?;
        Ok((header, SnapshotLoader { reader, cluster: Cluster::new() }))
    }

    /// Passes the rows of the next chunk to `keep`. Returns true after the last chunk, if the snapshot is complete and
    /// correct.
    pub(crate) fn take(
        &mut self,
        chunk: &[u8],
        keep: &mut dyn FnMut(&[Row]) -> io::Result<()>,
    ) -> Result<bool, String> {
        match self.reader.take(chunk)? {
            Received::Rows(rows) => self.keep_rows(rows, keep).map(|()| false),
            Received::End { digest } => self.end(&digest).map(|()| true),
        }
    }

    /// The state. Call it after the last chunk.
    pub(crate) fn into_cluster(self) -> Cluster {
        self.cluster
    }

    fn keep_rows(&mut self, rows: Vec<Row>, keep: &mut dyn FnMut(&[Row]) -> io::Result<()>) -> Result<(), String> {
        rows.iter().filter(|row| row.table == Table::Meta).try_for_each(check_version)?;
        keep(&rows).map_err(|error| error.to_string())?;
        // This includes the rows of tables that stay on disk, because the state checks the totals of the history.
        rows.into_iter().try_for_each(|row| self.cluster.load(row)).map_err(|error| error.to_string())
    }

    fn end(&mut self, digest: &[u8]) -> Result<(), String> {
        self.cluster.loaded().map_err(|error| error.to_string())?;
        if digest != self.cluster.digest().to_be_bytes() {
            return Err("the digest of the rows differs from the sender's state".into());
        }
        Ok(())
    }
}

/// A controller sends the row of `Meta` first. Rows of another format or a newer level would look like damage.
fn check_version(meta: &Row) -> Result<(), String> {
    let meta = meta.value.as_deref().unwrap_or_default();
    match (MetaOutline::unmarked_format(meta), MetaOutline::level(meta)) {
        (FORMAT, level) if level <= FEATURE_LEVEL_MAX => Ok(()),
        (FORMAT, level) => Err(format!(
            "it has feature level {level}, and this program knows up to {FEATURE_LEVEL_MAX}: use the newer version of Muster"
        )),
        (other, _) => Err(describe_other(other)),
    }
}
