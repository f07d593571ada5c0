//! What the row of the table `Meta` tells about all other rows, in any format and at any feature level.

use muster_proto::format::FORMAT;
use prost::Message;

/// The fields of `MetaRow` that every version has.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct MetaOutline {
    #[prost(uint32, tag = "4")]
    feature_level: u32,
}

/// Field 17 has bytes in format 1, where every row has it, and a number in format 2.
#[derive(Clone, PartialEq, Message)]
struct Format1Meta {
    #[prost(bytes = "vec", tag = "17")]
    history_digest: Vec<u8>,
}

impl MetaOutline {
    /// The feature level in force. 0: the row cannot be decoded.
    pub(crate) fn level(row: &[u8]) -> u32 {
        Self::decode(row).map_or(0, |meta| meta.feature_level)
    }

    /// The format of a store or snapshot that does not name it.
    pub(crate) fn unmarked_format(row: &[u8]) -> u32 {
        if Format1Meta::decode(row).is_ok_and(|meta| !meta.history_digest.is_empty()) { 1 } else { FORMAT }
    }
}
