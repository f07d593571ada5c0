//! The file format of snapshots.

use std::io::{self, Read};

use bytes::{BufMut, Bytes, BytesMut};

use super::BackupError;
use crate::encoding::CHUNK_BYTES_READ_MAX;

/// DURABLE: the first bytes of the file. The last of them is the version.
pub(super) const MAGIC: &[u8; 8] = b"MUSTSNP1";

/// A chunk with its length.
pub(super) fn framed(chunk: &Bytes) -> Bytes {
    let mut bytes = BytesMut::with_capacity(4 + chunk.len());
    bytes.put_u32_le(chunk.len() as u32);
    bytes.extend_from_slice(chunk);
    bytes.freeze()
}

/// The chunks of a file, one after another.
pub(super) struct Chunks<R> {
    source: R,
}

impl<R: Read> Chunks<R> {
    pub(super) fn open(mut source: R) -> Result<Self, BackupError> {
        let mut magic = [0; MAGIC.len()];
        match source.read_exact(&mut magic) {
            Ok(()) if magic == *MAGIC => Ok(Self { source }),
            Ok(()) if magic[..7] == MAGIC[..7] && magic[7].is_ascii_digit() => Err(BackupError::Snapshot(format!(
                "the file has version {}: use the newer version of Muster",
                char::from(magic[7])
            ))),
            Ok(()) => Err(BackupError::Snapshot("this is not a snapshot of Muster".into())),
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(truncated()),
            Err(error) => Err(error.into()),
        }
    }

    /// The next chunk. The last one is the footer.
    pub(super) fn next(&mut self) -> Result<Vec<u8>, BackupError> {
        let mut length = [0; 4];
        self.fill(&mut length)?;
        let length = u32::from_le_bytes(length) as usize;
        if length > CHUNK_BYTES_READ_MAX {
            return Err(BackupError::Snapshot(format!("the snapshot is damaged: a chunk of {length} bytes")));
        }
        let mut chunk = vec![0; length];
        self.fill(&mut chunk)?;
        Ok(chunk)
    }

    /// Checks that the file ends after the footer.
    pub(super) fn end(mut self) -> Result<(), BackupError> {
        match self.source.read(&mut [0])? {
            0 => Ok(()),
            _ => Err(BackupError::Snapshot("the snapshot is damaged: there is data after its end".into())),
        }
    }

    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), BackupError> {
        self.source.read_exact(bytes).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => truncated(),
            _ => error.into(),
        })
    }
}

fn truncated() -> BackupError {
    BackupError::Snapshot("the snapshot is truncated: its end is missing".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Newer versions must read old files.
    #[test]
    fn a_file_keeps_its_bytes() {
        let file = [&MAGIC[..], &framed(&Bytes::from_static(b"chunk"))].concat();
        assert_eq!(file, b"MUSTSNP1\x05\0\0\0chunk");
        let mut chunks = Chunks::open(&file[..]).unwrap();
        assert_eq!(chunks.next().unwrap(), b"chunk");
        chunks.end().unwrap();
    }
}
