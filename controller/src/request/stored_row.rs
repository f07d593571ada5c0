//! Decodes rows that a request reads from disk. A damaged row is an error, so no answer is silently incomplete.

use muster_dialect::errno;
use muster_model::cluster::Table;
use prost::Message;

use super::Refusal;

/// The message in a row of `table`.
pub(crate) fn decode_row<M: Message + Default>(table: Table, key: &[u8], value: &[u8]) -> Result<M, Refusal> {
    M::decode(value).map_err(|_| damaged_row(table, key))
}

/// The error for a row that does not have the form of its table.
pub(crate) fn damaged_row(table: Table, key: &[u8]) -> Refusal {
    Refusal::with(errno::ESLURM_INTERNAL, damage_text(table, key))
}

/// Names such a row, and says what to do.
pub(crate) fn damage_text(table: Table, key: &[u8]) -> String {
    format!(
        "the row \"{}\" of the table {table:?} is damaged on this controller: ask another one, and replace this controller's store",
        key.escape_ascii()
    )
}
