//! Applies the log on its standard input, and writes the digest and the rows after each entry.
//!
//! `chaos-tests/fuzz/logs/run` compiles this file within each release, so it uses only what all releases have.

use std::io::{Read, Write};

use muster_model::cluster::{Changes, Cluster};
use muster_proto::durable::Batch;
use prost::Message;
use prost::encoding::{bytes, uint32};

fn main() -> std::io::Result<()> {
    let mut input = Vec::new();
    std::io::stdin().read_to_end(&mut input)?;
    let mut unread = input.as_slice();
    let mut cluster = Cluster::new();
    let mut index = 0;
    while !unread.is_empty() {
        let batch = Batch::decode_length_delimited(&mut unread)?;
        let mut changes = Changes::default();
        index += 1;
        cluster.apply(index, &batch, &mut changes);
        std::io::stdout().write_all(&encoded_writes(cluster.digest(), changes))?;
    }
    Ok(())
}

/// Returns one element of `Output::entries` in `release.rs`.
fn encoded_writes(digest: u128, changes: Changes) -> Vec<u8> {
    let mut writes = Vec::new();
    bytes::encode(1, &digest.to_be_bytes().to_vec(), &mut writes);
    for row in changes.rows {
        let mut encoded = Vec::new();
        uint32::encode(1, &(row.table as u32), &mut encoded);
        bytes::encode(2, &row.key, &mut encoded);
        if let Some(value) = &row.value {
            bytes::encode(3, value, &mut encoded);
        }
        bytes::encode(2, &encoded, &mut writes);
    }
    let mut element = Vec::new();
    bytes::encode(1, &writes, &mut element);
    element
}
