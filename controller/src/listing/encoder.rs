//! Encodes the rows of a listing one by one into a gRPC reply. Each row is dropped once it is encoded.

use std::sync::Arc;

use bytes::{BufMut, Bytes, BytesMut};
use muster_channel::REPLY_BYTES_MAX;
use muster_dialect::errno;
use muster_proto::wire::{Age, Reply, reply};
use prost::Message;
use prost::encoding::{decode_key, decode_varint, encode_varint, message};

use crate::request::Refusal;
use crate::services::limits::ReservedMemory;

/// After so many rows the build yields to other tasks: well under a millisecond of work.
const ROWS_AT_ONCE: usize = 64;
/// Bytes of one piece of the answer.
const PIECE_BYTES: usize = 64 * 1024;
/// The field of rows, in `JobList`, `NodeList` and `StepList`.
const ROW_FIELD: u32 = 1;
/// A gRPC message begins with "not compressed" and its length, 4 bytes.
const MESSAGE_HEADER_BYTES: usize = 5;

/// A complete reply, with the header of its gRPC message. Clones share the bytes.
#[derive(Clone, Debug)]
pub(crate) struct EncodedListing {
    /// The header is the first piece.
    pub(super) pieces: Arc<[Bytes]>,
    pub(crate) rows: usize,
    /// Of the message, without its header.
    bytes: usize,
    pub(super) memory: Arc<ReservedMemory>,
}

/// A row of a listing: a message, or one of several.
pub(crate) trait ListedRow {
    /// Appends it as a row of its list.
    fn add_to(&self, bytes: &mut Vec<u8>);
}

impl<M: Message> ListedRow for M {
    fn add_to(&self, bytes: &mut Vec<u8>) {
        message::encode(ROW_FIELD, self, bytes);
    }
}

/// Appends a row that is encoded already.
pub(crate) fn add_encoded_row(row: &Bytes, bytes: &mut Vec<u8>) {
    prost::encoding::bytes::encode(ROW_FIELD, row, bytes);
}

/// The reply `list`, which has no rows yet, with `rows` in it.
pub(crate) async fn encode<R: ListedRow>(
    memory: ReservedMemory,
    rows: impl Iterator<Item = R>,
    list: reply::Body,
) -> Result<EncodedListing, Refusal> {
    let mut encoder = Encoder { memory, pieces: Vec::new(), open: Vec::new(), bytes: 0, count: 0 };
    for row in rows {
        encoder.push(&row)?;
        if encoder.count.is_multiple_of(ROWS_AT_ONCE) {
            tokio::task::yield_now().await;
        }
    }
    encoder.finish(list)
}

#[derive(Debug)]
struct Encoder {
    memory: ReservedMemory,
    pieces: Vec<Bytes>,
    /// A `Vec` takes single bytes faster than `BytesMut`.
    open: Vec<u8>,
    bytes: usize,
    count: usize,
}

impl Encoder {
    fn push(&mut self, row: &impl ListedRow) -> Result<(), Refusal> {
        row.add_to(&mut self.open);
        self.count += 1;
        if self.open.len() >= PIECE_BYTES { self.close_piece() } else { Ok(()) }
    }

    fn close_piece(&mut self) -> Result<(), Refusal> {
        self.memory.take(self.open.len())?;
        self.bytes += self.open.len();
        self.pieces.push(Bytes::copy_from_slice(&self.open));
        self.open.clear();
        if self.bytes > REPLY_BYTES_MAX - PIECE_BYTES {
            return Err(Refusal::slurm(errno::ESLURM_RESULT_TOO_LARGE));
        }
        Ok(())
    }

    fn finish(mut self, list: reply::Body) -> Result<EncodedListing, Refusal> {
        self.close_piece()?;
        let without_rows = Reply { body: Some(list), age: None }.encode_to_vec();
        let mut rest = &without_rows[..];
        decode_key(&mut rest).expect("it was encoded here");
        decode_varint(&mut rest).expect("a list is a message");
        let length_at = without_rows.len() - rest.len() - prost::length_delimiter_len(rest.len());
        let mut list = without_rows[..length_at].to_vec();
        encode_varint((rest.len() + self.bytes) as u64, &mut list);
        list.extend_from_slice(rest);
        self.bytes += list.len();
        self.pieces.insert(0, list.into());
        self.pieces.insert(0, header(self.bytes));
        self.memory.shrink_to(self.bytes);
        Ok(EncodedListing {
            pieces: self.pieces.into(),
            rows: self.count,
            bytes: self.bytes,
            memory: Arc::new(self.memory),
        })
    }
}

impl EncodedListing {
    /// The reply, for a front end in this process.
    pub(crate) fn decode(&self) -> Reply {
        Reply::decode(Bytes::from(self.pieces[1..].concat())).expect("it was encoded here")
    }

    /// The same listing, which also says how old it is.
    pub(crate) fn with_age(self, age: Option<Age>) -> Self {
        let Some(age) = age else { return self };
        self.merged_with(&Reply { body: None, age: Some(age) })
    }

    /// The same listing with further fields, which are for one caller only.
    pub(crate) fn merged_with(self, more: &Reply) -> Self {
        let more = more.encode_to_vec();
        let bytes = self.bytes + more.len();
        // The fields of a message may follow each other in any pieces.
        let message = self.pieces[1..].iter().cloned();
        let pieces = std::iter::once(header(bytes)).chain(message).chain([more.into()]).collect();
        Self { pieces, bytes, ..self }
    }
}

fn header(message_bytes: usize) -> Bytes {
    let mut header = BytesMut::with_capacity(MESSAGE_HEADER_BYTES);
    header.put_u8(0);
    header.put_u32(u32::try_from(message_bytes).expect("REPLY_BYTES_MAX is less"));
    header.freeze()
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::{JobInfo, JobList};

    use super::*;
    use crate::services::limits::AnswerMemory;

    fn whole(encoded: &EncodedListing) -> Vec<u8> {
        encoded.pieces.concat()
    }

    #[tokio::test]
    async fn rows_encoded_one_by_one_are_the_message_that_holds_them_all() {
        for count in [0, 1, 10_000] {
            let jobs: Vec<JobInfo> =
                (0..count).map(|n| JobInfo { nodes: format!("n{n}"), ..Default::default() }).collect();
            let memory = AnswerMemory::default().begin(false);
            let list = reply::Body::Jobs(JobList { index: 7, now_ms: 9, ..Default::default() });
            let encoded = encode(memory, jobs.iter().cloned(), list).await.unwrap();
            assert_eq!(encoded.rows, count);
            let bytes = whole(&encoded);
            assert_eq!(bytes[..5], [&[0][..], &(bytes.len() as u32 - 5).to_be_bytes()].concat());
            let told = Reply::decode(&bytes[5..]).unwrap().body.unwrap();
            let list = reply::Body::Jobs(JobList { jobs, index: 7, now_ms: 9, ..Default::default() });
            assert_eq!(told, list);
            let age = Some(Age { ..Age::default() });
            let aged = whole(&encoded.with_age(age.clone()));
            assert_eq!(aged[1..5], (aged.len() as u32 - 5).to_be_bytes());
            assert_eq!(Reply::decode(&aged[5..]).unwrap(), Reply { body: Some(list), age });
        }
    }
}
