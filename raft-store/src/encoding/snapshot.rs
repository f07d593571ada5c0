//! The encoding of a snapshot: a header, the rows of each table, and a footer. Each chunk has a number and a checksum.
//! A row that is too large for a chunk is sent in parts.
//!
//! ```text
//! crc32c (4, little endian) | SnapshotChunk { sequence, header | rows | part | footer | compressed }
//! ```

use std::io::{Read, Write};

use bytes::{BufMut, Bytes, BytesMut};
use flate2::Compression;
use flate2::bufread::DeflateDecoder;
use flate2::write::DeflateEncoder;
use prost::Message;

use super::checksum::crc32c;
use super::durable::{AppliedRecord, VoteRecord};

/// Largest chunk that is accepted, also after decompression, bytes. A sender of another version may send larger ones than
/// this program.
pub(crate) const CHUNK_BYTES_READ_MAX: usize = 16 << 20;
const CHECKSUM_BYTES: usize = 4;
/// A fast level, because a higher one would slow a copy down. It leaves less than a third of a history.
const COMPRESSION: Compression = Compression::new(2);

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct SnapshotChunk {
    #[prost(uint64, tag = "1")]
    pub(crate) sequence: u64,
    #[prost(oneof = "ChunkBody", tags = "2, 3, 4, 5")]
    pub(crate) body: Option<ChunkBody>,
    /// In place of `body`: the whole chunk, encoded and then compressed with DEFLATE (RFC 1951).
    #[prost(bytes = "vec", tag = "14000")]
    pub(crate) compressed: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
pub(crate) enum ChunkBody {
    #[prost(message, tag = "2")]
    Header(Header),
    #[prost(message, tag = "3")]
    Rows(RowsOf),
    #[prost(message, tag = "4")]
    Footer(Footer),
    #[prost(message, tag = "5")]
    Part(PartOf),
}

/// It is read from the same consistent view as the rows.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Header {
    /// The version of the chunks.
    #[prost(uint32, tag = "1")]
    pub(crate) format: u32,
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) cluster_id: Vec<u8>,
    #[prost(uint64, tag = "3")]
    pub(crate) generation: u64,
    #[prost(message, required, tag = "4")]
    pub(crate) vote: VoteRecord,
    #[prost(message, required, tag = "5")]
    pub(crate) applied: AppliedRecord,
    /// The format of the rows. 0: it is 1 or 2, and follows from the row of the table `Meta`.
    #[prost(uint32, tag = "6")]
    pub(crate) rows_format: u32,
    /// Only in a copy for another replica: about how much of the sender's disk the rows take. 0: not known.
    #[prost(uint64, tag = "14000")]
    pub(crate) disk_bytes: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct RowsOf {
    /// The number of a `muster_model::cluster::Table`.
    #[prost(uint32, tag = "1")]
    pub(crate) table: u32,
    #[prost(message, repeated, tag = "2")]
    pub(crate) rows: Vec<KeyValue>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct KeyValue {
    #[prost(bytes = "vec", tag = "1")]
    pub(crate) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) value: Vec<u8>,
}

/// A piece of one row. The next chunks have the other pieces, up to the one with `ends`.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct PartOf {
    #[prost(uint32, tag = "1")]
    pub(crate) table: u32,
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) key: Vec<u8>,
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) piece: Vec<u8>,
    #[prost(bool, tag = "4")]
    pub(crate) ends: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Footer {
    #[prost(uint64, tag = "1")]
    pub(crate) rows: u64,
    /// The digest of the sender's state at that index, 16 bytes.
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) digest: Vec<u8>,
}

impl SnapshotChunk {
    pub(crate) fn new(sequence: u64, body: ChunkBody) -> SnapshotChunk {
        SnapshotChunk { sequence, body: Some(body), compressed: Vec::new() }
    }

    /// The compressed form, unless that is larger.
    pub(crate) fn compress(self) -> SnapshotChunk {
        let mut encoder = DeflateEncoder::new(Vec::new(), COMPRESSION);
        let compressed = encoder.write_all(&self.encode_to_vec()).and_then(|()| encoder.finish());
        let compressed = compressed.expect("a growing buffer has room");
        let other = SnapshotChunk { sequence: self.sequence, body: None, compressed };
        if other.encoded_len() < self.encoded_len() { other } else { self }
    }

    fn decompress(self) -> Result<SnapshotChunk, String> {
        if self.compressed.is_empty() {
            return Ok(self);
        }
        let mut bytes = Vec::new();
        let mut decoder = DeflateDecoder::new(&self.compressed[..]).take(CHUNK_BYTES_READ_MAX as u64 + 1);
        decoder.read_to_end(&mut bytes).map_err(|error| error.to_string())?;
        if bytes.len() > CHUNK_BYTES_READ_MAX {
            return Err(format!("it expands to more than {CHUNK_BYTES_READ_MAX} bytes"));
        }
        SnapshotChunk::decode(&bytes[..]).map_err(|error| error.to_string())
    }
}

/// Encodes a chunk with its checksum.
pub(crate) fn seal_chunk(chunk: &SnapshotChunk) -> Bytes {
    let mut bytes = BytesMut::with_capacity(CHECKSUM_BYTES + chunk.encoded_len());
    bytes.put_u32_le(0);
    chunk.encode(&mut bytes).expect("a growing buffer has room");
    let checksum = crc32c(&bytes[CHECKSUM_BYTES..]);
    bytes[..CHECKSUM_BYTES].copy_from_slice(&checksum.to_le_bytes());
    bytes.freeze()
}

/// Decodes the chunk with the number `sequence`.
pub(crate) fn open_chunk(bytes: &[u8], sequence: u64) -> Result<ChunkBody, String> {
    let Some((checksum, body)) = bytes.split_first_chunk::<CHECKSUM_BYTES>() else {
        return Err(format!("snapshot chunk {sequence} is truncated"));
    };
    if crc32c(body) != u32::from_le_bytes(*checksum) {
        return Err(format!("snapshot chunk {sequence} is damaged"));
    }
    let chunk = SnapshotChunk::decode(body).map_err(|error| format!("snapshot chunk {sequence}: {error}"))?;
    let chunk = chunk.decompress().map_err(|why| format!("snapshot chunk {sequence} is damaged: {why}"))?;
    if chunk.sequence != sequence {
        return Err(format!("snapshot chunk {} came instead of {sequence}", chunk.sequence));
    }
    chunk.body.ok_or_else(|| format!("snapshot chunk {sequence} is of an unknown kind"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn footer() -> SnapshotChunk {
        SnapshotChunk::new(3, ChunkBody::Footer(Footer { rows: 5, digest: vec![1, 2] }))
    }

    fn zeros(bytes: usize) -> ChunkBody {
        ChunkBody::Part(PartOf { piece: vec![0; bytes], ..PartOf::default() })
    }

    #[test]
    fn a_chunk_is_compressed_only_if_that_makes_it_smaller() {
        let bytes = seal_chunk(&SnapshotChunk::new(3, zeros(10_000)).compress());
        assert!(bytes.len() < 100, "{}", bytes.len());
        assert_eq!(open_chunk(&bytes, 3), Ok(zeros(10_000)));
        assert_eq!(footer().compress(), footer());
    }

    /// Newer versions must read old files. zlib has made these bytes.
    #[test]
    fn a_compressed_chunk_is_plain_deflate() {
        let compressed = hex::decode("e3605662e360156262640200").unwrap();
        assert_eq!(SnapshotChunk { sequence: 3, body: None, compressed }.decompress(), Ok(footer()));
    }

    #[test]
    fn compressed_data_that_is_wrong_or_expands_too_far_is_an_error() {
        let open = |chunk: SnapshotChunk| open_chunk(&seal_chunk(&chunk), 3).map(drop).unwrap_err();
        let huge = SnapshotChunk::new(3, zeros(CHUNK_BYTES_READ_MAX)).compress();
        assert_eq!(open(huge), "snapshot chunk 3 is damaged: it expands to more than 16777216 bytes");
        let whole = SnapshotChunk::new(3, zeros(10_000)).compress();
        for compressed in [vec![0xff; 9], whole.compressed[..whole.compressed.len() / 2].to_vec()] {
            let why = open(SnapshotChunk { compressed, ..whole.clone() });
            assert!(why.starts_with("snapshot chunk 3 is damaged: "), "{why}");
        }
    }

    #[test]
    fn a_chunk_keeps_its_bytes() {
        let hex = hex::encode(seal_chunk(&footer()));
        assert_eq!(hex[8..], *"08032206080512020102");
        assert_eq!(hex[..8], *"e8f59105");
    }

    #[test]
    fn a_flipped_bit_is_an_error() {
        let mut bytes = seal_chunk(&footer()).to_vec();
        assert!(open_chunk(&bytes, 3).is_ok());
        bytes[6] ^= 1;
        assert_eq!(open_chunk(&bytes, 3), Err("snapshot chunk 3 is damaged".into()));
    }

    #[test]
    fn a_missing_chunk_is_an_error() {
        assert_eq!(open_chunk(&seal_chunk(&footer()), 2), Err("snapshot chunk 3 came instead of 2".into()));
        assert_eq!(open_chunk(b"ab", 0), Err("snapshot chunk 0 is truncated".into()));
    }
}
