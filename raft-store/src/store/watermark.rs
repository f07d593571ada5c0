//! The watermark: the last acknowledged entry and vote, stored apart from the log. It tells damage from an interrupted
//! write.
//!
//! A log that ends before the watermark has lost acknowledged entries. The watermark may lag behind acknowledged
//! entries by `appender::WATERMARK_LAG`, but never behind votes. The file has two slots that are written in turn, so an
//! interrupted write leaves one of them intact. Each slot is `length (4) | crc32c (4) | MarkRecord`, little endian, in
//! its own sector.

use prost::Message;

use crate::encoding::{MarkRecord, Position, VoteRecord, crc32c};

/// One sector.
pub(crate) const SLOT_BYTES: usize = 512;
const HEAD_BYTES: usize = 8;

/// The last acknowledged entry and vote.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Watermark {
    /// It grows with each write. The slot with the higher number counts.
    pub(crate) sequence: u64,
    /// The last entry that was acknowledged as durable.
    pub(crate) last: Option<Position>,
    /// The newest vote.
    pub(crate) vote: Option<VoteRecord>,
}

/// One slot with padding.
pub(crate) fn encode_slot(mark: &Watermark) -> [u8; SLOT_BYTES] {
    let body = MarkRecord { sequence: mark.sequence, last: mark.last, vote: mark.vote }.encode_to_vec();
    let mut slot = [0; SLOT_BYTES];
    slot[..4].copy_from_slice(&(body.len() as u32).to_le_bytes());
    slot[4..HEAD_BYTES].copy_from_slice(&crc32c(&body).to_le_bytes());
    slot[HEAD_BYTES..HEAD_BYTES + body.len()].copy_from_slice(&body);
    slot
}

/// `None`: the write was interrupted, or never happened.
pub(crate) fn decode_slot(slot: &[u8]) -> Option<Watermark> {
    let (length, rest) = slot.split_first_chunk::<4>()?;
    let (checksum, rest) = rest.split_first_chunk::<4>()?;
    let length = u32::from_le_bytes(*length) as usize;
    let body = rest.get(..length).filter(|body| !body.is_empty())?;
    if crc32c(body) != u32::from_le_bytes(*checksum) {
        return None;
    }
    let record = MarkRecord::decode(body).ok()?;
    Some(Watermark { sequence: record.sequence, last: record.last, vote: record.vote })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark() -> Watermark {
        Watermark {
            sequence: 7,
            last: Some(Position { term: 2, index: 9 }),
            vote: Some(VoteRecord { term: 2, candidate: 1, won: true }),
        }
    }

    #[test]
    fn a_slot_keeps_its_bytes() {
        let hex = hex::encode(&encode_slot(&mark())[..24]);
        assert_eq!(hex[..8], *"10000000");
        assert_eq!(hex[16..], *"0807120408021009 1a06080210011801".replace(' ', ""));
        assert_eq!(decode_slot(&encode_slot(&mark())), Some(mark()));
    }

    #[test]
    fn a_torn_or_empty_slot_is_ignored() {
        let mut slot = encode_slot(&mark());
        slot[12] ^= 4;
        assert_eq!(decode_slot(&slot), None);
        assert_eq!(decode_slot(&[0; SLOT_BYTES]), None);
        assert_eq!(decode_slot(&[0xff; SLOT_BYTES]), None);
    }
}
