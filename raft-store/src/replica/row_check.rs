//! Reads all rows of a running replica, to learn whether its disk still has them.

use std::io;

use muster_model::cluster::Table;
use thiserror::Error;
use tokio::sync::watch;

use super::Replica;
use crate::background::run_in_background;
use crate::store::StoreKind;

/// Bytes of one read. The check can be dropped between two of them.
const READ_BYTES: usize = 4 << 20;

/// Why not all rows were read.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum RowCheckError {
    /// The text names the file.
    #[error("{0}")]
    WrongChecksum(String),
    /// Such as an I/O error. It is no evidence of damage.
    #[error("{0}")]
    Other(String),
}

impl Replica {
    /// The first wrong checksum that a read has met in rows which this replica can vote without.
    pub fn row_damage(&self) -> watch::Receiver<Option<String>> {
        self.inner.fault.row_damage.subscribe()
    }

    /// Whether any read has met one, also one that has ended the replica.
    pub fn has_met_wrong_checksum(&self) -> bool {
        self.inner.fault.has_wrong_checksum()
    }

    /// Replaces what [`Replica::row_damage`] has.
    pub fn set_row_damage(&self, why: Option<String>) {
        self.inner.fault.row_damage.send_replace(why);
    }

    /// Reads every row from the disk, and not from a cache. It may take hours.
    ///
    /// # Errors
    /// The first read that has failed.
    pub async fn check_rows(&self) -> Result<(), RowCheckError> {
        self.read_all_rows().await.map_err(|error| match self.inner.fault.note_row_damage(&error) {
            true => RowCheckError::WrongChecksum(error.to_string()),
            false => RowCheckError::Other(error.to_string()),
        })
    }

    async fn read_all_rows(&self) -> io::Result<()> {
        let state = &self.inner.state;
        let blocks = state.store.blocks();
        if blocks {
            let store = StoreKind::Disk(state.store.path());
            run_in_background(blocks, "raft-check", move || store.forget_cached_pages()).await?;
        }
        let view = state.rows.with(|rows| rows.view())?;
        for table in Table::ALL {
            let mut after: Option<Vec<u8>> = None;
            loop {
                let view = view.clone();
                let read = move || Ok(view.scan(table, after.as_deref(), READ_BYTES)?.pop().map(|(key, _)| key));
                after = run_in_background(blocks, "raft-check", read).await?;
                if after.is_none() {
                    break;
                }
            }
        }
        Ok(())
    }
}
