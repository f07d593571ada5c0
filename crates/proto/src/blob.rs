//! Names of scripts and environments. A name is a chain of hashes over the parts, so that a receiver can check the
//! bytes after the last part, and no other bytes can get the same name.

use prost::bytes::Bytes;
use sha2::{Digest, Sha256, Sha512_256};

use crate::durable::BlobRef;
use crate::wire::PutBlob;

/// Size of each part except the last, bytes.
pub const PART_BYTES_MAX: usize = 512 * 1024;
/// Length of a name, bytes.
pub const NAME_BYTES: usize = 32;

/// Adds one part to the chain. The first part is hashed with SHA-256, each later one together with the
/// chain so far with SHA-512/256. With a single hash function, other bytes could get the same name: a first
/// part that begins with a chain.
#[must_use]
pub fn link(chain: &[u8], part: &[u8]) -> [u8; NAME_BYTES] {
    if chain.is_empty() {
        return Sha256::digest(part).into();
    }
    Sha512_256::new().chain_update(chain).chain_update(part).finalize().into()
}

/// The name of `bytes`. If they fit into one part, it is their SHA-256.
#[must_use]
pub fn name(bytes: &[u8]) -> [u8; NAME_BYTES] {
    let mut parts = bytes.chunks(PART_BYTES_MAX);
    let first = link(&[], parts.next().unwrap_or_default());
    parts.fold(first, |chain, part| link(&chain, part))
}

/// The reference to `whole`, and the requests that store it for the user `uid`.
pub fn parts(whole: Bytes, uid: u32) -> (BlobRef, Vec<PutBlob>) {
    let (hash, size) = (Bytes::copy_from_slice(&name(&whole)), whole.len() as u64);
    let part = |at: usize| {
        let data = whole.slice(at..whole.len().min(at + PART_BYTES_MAX));
        PutBlob { hash: hash.clone(), size, offset: at as u64, data, uid }
    };
    let parts = (0..whole.len()).step_by(PART_BYTES_MAX).map(part).collect();
    (BlobRef { hash, size }, parts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_part_is_named_by_its_hash_and_more_by_the_chain() {
        let whole = vec![7; PART_BYTES_MAX + 1];
        let (first, rest) = whole.split_at(PART_BYTES_MAX);
        assert_eq!(name(first)[..], Sha256::digest(first)[..]);
        assert_eq!(name(b"")[..], Sha256::digest(b"")[..]);
        assert_eq!(name(&whole), link(&name(first), rest));
        assert_ne!(name(&whole)[..], Sha256::digest(&whole)[..]);
        let posing = [&name(first)[..], rest].concat();
        assert_ne!(name(&whole), name(&posing), "other bytes under the same name");
    }
}
