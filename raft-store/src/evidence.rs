//! Looks for evidence that a closed store is damaged (P15, docs/internals/recovery.md#repairs).
//!
//! Only two things count: a wrong checksum, and a log that ends before an entry or a vote that it has acknowledged. An
//! I/O error, a missing file and a row that does not decode may have a cause that a new store would not mend.

use std::io;

use muster_model::cluster::Table;
use muster_proto::durable::StoreDamage;

use crate::errors::OpenError;
use crate::fault::WRONG_CHECKSUM;
use crate::raft::StoredLog;
use crate::store::{ReadOnlyStore, RowFiles, StoreKind};

/// Bytes of one read.
const READ_BYTES: usize = 4 << 20;

/// What is wrong with a store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence {
    /// Its kind.
    pub damage: StoreDamage,
    /// For operators. It names the file, if RocksDB does.
    pub why: String,
}

/// Reads what a replica needs to vote: the log, and the rows that it keeps in memory. `None`: there is no damage, or a
/// second read from the disk does not confirm it.
pub fn find_damage(kind: &StoreKind) -> Option<Evidence> {
    let first = read(kind).err()??;
    kind.forget_cached_pages().ok()?;
    let second = read(kind).err()??;
    (second.damage == first.damage).then_some(second)
}

/// The error is `None` if it is no evidence.
fn read(kind: &StoreKind) -> Result<(), Option<Evidence>> {
    let store = ReadOnlyStore::open(kind).map_err(|error| match error {
        OpenError::Damaged { path, why } => Some(wrong_checksum(format!("{}: {why}", path.display()))),
        _ => None,
    })?;
    if let Some(log) = &store.log {
        let stored = log.read_files().and_then(|()| StoredLog::read(&**log)).map_err(evidence_in)?;
        if let Err(why) = stored.check()
            && stored.has_watermark()
            && !stored.is_empty()
        {
            return Err(Some(Evidence { damage: StoreDamage::LostEntries, why }));
        }
    }
    store.rows.as_deref().map_or(Ok(()), read_state).map_err(evidence_in)
}

fn read_state(rows: &dyn RowFiles) -> io::Result<()> {
    let view = rows.view()?;
    view.applied()?;
    for table in Table::ALL.into_iter().filter(|table| table.in_memory()) {
        let mut after = None;
        while let Some((key, _)) = view.scan(table, after.as_deref(), READ_BYTES)?.pop() {
            after = Some(key);
        }
    }
    Ok(())
}

fn evidence_in(error: io::Error) -> Option<Evidence> {
    (error.kind() == WRONG_CHECKSUM).then(|| wrong_checksum(error.to_string()))
}

fn wrong_checksum(why: String) -> Evidence {
    Evidence { damage: StoreDamage::Checksum, why }
}
