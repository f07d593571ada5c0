//! Files with rows that were purged from the history.
//!
//! ```text
//! "Muster archive 1\n", then for each part: length (4, big endian) | SHA-256 (32) | ArchivePart
//! ```

use std::io::{self, ErrorKind, Read};

use prost::Message;
use sha2::{Digest as _, Sha256};

use crate::durable::ArchivePart;

/// The beginning of each file. It names the format.
pub const HEADER: &[u8] = b"Muster archive 1\n";
const HASH_BYTES: usize = 32;

/// The bytes that follow the header, or the part before.
pub fn encode(part: &ArchivePart) -> Vec<u8> {
    let bytes = part.encode_to_vec();
    let length = u32::try_from(bytes.len()).expect("a part has the rows of one command");
    [&length.to_be_bytes()[..], &Sha256::digest(&bytes), &bytes].concat()
}

/// Reads the header.
///
/// # Errors
/// If the file cannot be read, or is no archive of this format.
pub fn open(file: &mut impl Read) -> io::Result<()> {
    match up_to(file, HEADER.len() as u64)? {
        header if header == HEADER => Ok(()),
        header if header.starts_with(b"Muster archive ") => Err(invalid("it was written by a newer version of Muster")),
        _ => Err(invalid("it is not an archive of Muster")),
    }
}

/// Reads the next part. `None`: the file has ended.
///
/// # Errors
/// If the file cannot be read, is damaged, or ends inside of the part.
pub fn next_part(file: &mut impl Read) -> io::Result<Option<ArchivePart>> {
    let head = up_to(file, 4 + HASH_BYTES as u64)?;
    if head.is_empty() {
        return Ok(None);
    }
    let cut = || invalid("it ends inside of a part");
    let (length, hash) = head.split_first_chunk::<4>().filter(|(_, hash)| hash.len() == HASH_BYTES).ok_or_else(cut)?;
    let length = u64::from(u32::from_be_bytes(*length));
    let bytes = up_to(file, length)?;
    if bytes.len() as u64 != length {
        return Err(cut());
    }
    let part = ArchivePart::decode(&bytes[..]).ok().filter(|_| Sha256::digest(&bytes)[..] == *hash);
    part.map(Some).ok_or_else(|| invalid("a part of it is damaged"))
}

fn up_to(file: &mut impl Read, count: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.take(count).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn invalid(why: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, why)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::durable::StoredRow;

    fn read(mut file: &[u8]) -> io::Result<Vec<ArchivePart>> {
        open(&mut file)?;
        std::iter::from_fn(|| next_part(&mut file).transpose()).collect()
    }

    #[test]
    fn every_changed_or_missing_byte_is_noticed() {
        let rows = vec![StoredRow { table: 10, key: "k".into(), value: "v".into() }];
        let part = ArchivePart { cluster_id: "id".into(), rows };
        let file = [HEADER, &encode(&part)].concat();
        assert_eq!(read(&file).unwrap(), [part]);
        for at in 0..file.len() {
            let mut changed = file.clone();
            changed[at] ^= 1;
            assert!(read(&changed).is_err() && (at == HEADER.len() || read(&file[..at]).is_err()), "byte {at}");
        }
    }
}
