//! Turns the rows of a consistent view into the chunks of a snapshot.
//!
//! ```text
//! view ─► header | rows … rows | footer ─► new rows + a new Cluster ─► compare digests ─► replace the old ones
//! ```

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt};
use muster_model::cluster::{Cluster, Table};
use muster_proto::format::FORMAT;

use super::Vote;
use super::convert::vote_record;
use super::snapshot_reader::COMPRESSED_CHUNKS;
use crate::encoding::{AppliedRecord, ChunkBody, Footer, Header, KeyValue, PartOf, RowsOf, SnapshotChunk, seal_chunk};
use crate::identity::Identity;
use crate::store::{RowFiles, RowView};

/// Largest chunk, bytes. A larger row is sent in parts.
pub const CHUNK_BYTES_MAX: usize = 1 << 20;
/// Bytes of rows in one chunk. The rest is for keys, lengths, number and checksum.
pub(crate) const CHUNK_ROW_BYTES_MAX: usize = CHUNK_BYTES_MAX * 3 / 4;

/// The snapshot data that openraft passes between the state machine and the network.
pub(crate) enum SnapshotData {
    /// The rows were flushed. There is nothing to send.
    Flushed,
    /// A view to send.
    View(SnapshotView),
    /// A complete snapshot that was received.
    Received(Box<ReceivedSnapshot>),
}

/// A consistent view of the rows, with the digest of the state at the same index.
pub(crate) struct SnapshotView {
    pub(crate) rows: Arc<dyn RowView>,
    pub(crate) applied: AppliedRecord,
    pub(crate) digest: u128,
}

/// New rows, which are durable, and the state that was loaded from them.
pub(crate) struct ReceivedSnapshot {
    pub(crate) rows: Arc<dyn RowFiles>,
    pub(crate) cluster: Cluster,
    pub(crate) applied: AppliedRecord,
}

enum Step {
    Header,
    Rows {
        table: usize,
        after: Option<Vec<u8>>,
    },
    /// A large row. `sent`: the bytes of its value that were sent.
    Part {
        table: usize,
        key: Vec<u8>,
        value: Vec<u8>,
        sent: usize,
    },
    End,
}

/// Makes the chunks of a view. It reads the disk.
pub(super) struct Sender {
    view: SnapshotView,
    header: Header,
    step: Step,
    sequence: u64,
    rows: u64,
}

impl Sender {
    /// `disk_bytes` is for the header.
    pub(super) fn new(view: SnapshotView, leader: &Vote, identity: &Identity, disk_bytes: u64) -> Sender {
        let header = Header {
            format: COMPRESSED_CHUNKS,
            cluster_id: identity.cluster_id.to_vec(),
            generation: identity.generation,
            vote: vote_record(leader),
            applied: view.applied.clone(),
            rows_format: FORMAT,
            disk_bytes,
        };
        Sender { view, header, step: Step::Header, sequence: 0, rows: 0 }
    }

    /// The rows in the chunks so far.
    pub(super) fn sent_rows(&self) -> u64 {
        self.rows
    }

    /// The next chunk, or `None` after the footer.
    pub(super) fn next(&mut self) -> io::Result<Option<Bytes>> {
        let body = match std::mem::replace(&mut self.step, Step::End) {
            Step::Header => {
                self.step = Step::Rows { table: 0, after: None };
                ChunkBody::Header(self.header.clone())
            }
            Step::Rows { table, after } => self.rows(table, after)?,
            Step::Part { table, key, value, sent } => self.part(table, key, value, sent),
            Step::End => return Ok(None),
        };
        let mut chunk = SnapshotChunk::new(self.sequence, body);
        // An older program reads the header, and then says that it needs a newer version.
        if self.sequence > 0 {
            chunk = chunk.compress();
        }
        self.sequence += 1;
        Ok(Some(seal_chunk(&chunk)))
    }

    fn rows(&mut self, mut table: usize, mut after: Option<Vec<u8>>) -> io::Result<ChunkBody> {
        while let Some(&at) = Table::ALL.get(table) {
            let mut found = self.view.rows.scan(at, after.as_deref(), CHUNK_ROW_BYTES_MAX)?;
            if let Some((key, value)) = found.pop_if(|(_, value)| value.len() > CHUNK_ROW_BYTES_MAX) {
                self.rows += 1;
                return Ok(self.part(table, key, value, 0));
            }
            if let Some((last, _)) = found.last() {
                self.rows += found.len() as u64;
                self.step = Step::Rows { table, after: Some(last.clone()) };
                let rows = found.into_iter().map(|(key, value)| KeyValue { key, value }).collect();
                return Ok(ChunkBody::Rows(RowsOf { table: at as u32, rows }));
            }
            table += 1;
            after = None;
        }
        Ok(ChunkBody::Footer(Footer { rows: self.rows, digest: self.view.digest.to_be_bytes().to_vec() }))
    }

    fn part(&mut self, table: usize, key: Vec<u8>, value: Vec<u8>, sent: usize) -> ChunkBody {
        let end = value.len().min(sent + CHUNK_ROW_BYTES_MAX);
        let (piece, ends) = (value[sent..end].to_vec(), end == value.len());
        self.step = match ends {
            true => Step::Rows { table, after: Some(key.clone()) },
            false => Step::Part { table, key: key.clone(), value, sent: end },
        };
        ChunkBody::Part(PartOf { table: Table::ALL[table] as u32, key, piece, ends })
    }
}

/// The chunks of a snapshot. If a read fails, the stream ends without a footer, and the receiver refuses the snapshot.
pub(crate) fn chunks(
    view: SnapshotView,
    leader: &Vote,
    identity: &Identity,
    on_error: impl FnOnce(io::Error) + Send + 'static,
) -> BoxStream<'static, Bytes> {
    let sender = Sender::new(view, leader, identity, 0);
    let chunks = stream::unfold((sender, on_error), |(mut sender, on_error)| async move {
        match sender.next() {
            Ok(chunk) => chunk.map(|chunk| (chunk, (sender, on_error))),
            Err(error) => {
                on_error(error);
                None
            }
        }
    });
    chunks.boxed()
}
