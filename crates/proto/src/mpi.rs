//! The stream of [`MpiMessage`] between srun and the MPI server of a node.

use std::io;

use prost::Message;

use crate::wire::{MpiMessage, mpi_message};

/// Largest message of the MPI exchange, bytes: 1 KiB for each of a million ranks. Only processes of the job's user
/// hold a whole message.
pub const MPI_MESSAGE_BYTES_MAX: usize = 1024 * 1024 * 1024;
const LENGTH_BYTES: usize = 4;

/// The message after its length.
#[must_use]
pub fn encode(body: mpi_message::Body) -> Vec<u8> {
    let message = MpiMessage { body: Some(body) };
    let mut bytes = u32::try_from(message.encoded_len()).unwrap_or(u32::MAX).to_be_bytes().to_vec();
    message.encode(&mut bytes).expect("a vector grows");
    bytes
}

/// Joins pieces of any size to messages.
#[derive(Clone, Debug, Default)]
pub struct Decoder(Vec<u8>);

impl Decoder {
    /// Adds the next piece of the stream.
    pub fn push(&mut self, piece: &[u8]) {
        self.0.extend_from_slice(piece);
    }

    /// Takes the next message, if it is complete.
    ///
    /// # Errors
    /// It is too large, or not a message.
    pub fn pop(&mut self) -> io::Result<Option<mpi_message::Body>> {
        let Some((length, rest)) = self.0.split_first_chunk::<LENGTH_BYTES>() else { return Ok(None) };
        let length = u32::from_be_bytes(*length) as usize;
        if length > MPI_MESSAGE_BYTES_MAX {
            return Err(io::Error::other(format!("an MPI message of {length} bytes")));
        }
        let Some(bytes) = rest.get(..length) else { return Ok(None) };
        let body = MpiMessage::decode(bytes)?.body.ok_or_else(|| io::Error::other("an unknown MPI message"))?;
        self.0.drain(..LENGTH_BYTES + length);
        Ok(Some(body))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_survive_any_cut_and_a_huge_one_is_refused() {
        let abort = mpi_message::Body::Abort("why".into());
        let (mut decoder, mut found) = (Decoder::default(), Vec::new());
        for byte in encode(abort.clone()).repeat(2) {
            decoder.push(&[byte]);
            found.extend(decoder.pop().unwrap());
        }
        assert_eq!(found, [abort.clone(), abort]);
        decoder.push(&[0xff; 4]);
        assert!(decoder.pop().is_err());
    }
}
