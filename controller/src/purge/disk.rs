//! The rows on the leader's disk, for commands that depend on what apply cannot read.

use std::time::Duration;

use muster_dialect::errno;
use muster_model::cluster::{Outcome, Table, history_version};
use muster_proto::durable::{EditHistory, MetaRow, command::Body};
use muster_raft_store::{KeyAndValue, ReadError};
use prost::Message;

use crate::context::ReplicaContext;
use crate::request::Refusal;

/// Rows reach the disk a moment after they were applied.
const STORED_WITHIN: Duration = Duration::from_secs(10);
const LOOK_AGAIN: Duration = Duration::from_millis(2);

/// See the module.
#[derive(Clone, Copy)]
pub(crate) struct Disk<'m>(pub(crate) &'m ReplicaContext);

impl Disk<'_> {
    /// The meta row on disk, as soon as the disk has what is applied now.
    pub(crate) async fn caught_up(self) -> Result<MetaRow, Refusal> {
        let time_of = |meta: &MetaRow| (meta.time_corrections.map(|it| it.count), meta.cluster_ms);
        let progress = |meta: &MetaRow| (history_version(meta), time_of(meta));
        let (version, time) = self.0.local.read(|cluster| progress(cluster.meta()));
        let began = tokio::time::Instant::now();
        while began.elapsed() < STORED_WITHIN {
            let meta = MetaRow::decode(&self.row(Table::Meta, &[])?.unwrap_or_default()[..]).unwrap_or_default();
            if history_version(&meta) >= version && time_of(&meta) >= time {
                return Ok(meta);
            }
            tokio::time::sleep(LOOK_AGAIN).await;
        }
        Err(Refusal::busy("the disk of the leader is slow"))
    }

    pub(crate) fn row(self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
        self.0.local.replica.row(table, key).map_err(failed)
    }

    /// At most `limit` rows with keys `from..to`.
    pub(crate) fn rows(self, table: Table, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<KeyAndValue>, Refusal> {
        self.0.local.replica.rows(table, from, Some(to), limit).map_err(failed)
    }

    /// The same for the keys that begin with `prefix`.
    pub(crate) fn rows_of(self, table: Table, prefix: &[u8], limit: usize) -> Result<Vec<KeyAndValue>, Refusal> {
        self.rows(table, prefix, &[prefix, &[u8::MAX; 32]].concat(), limit)
    }

    /// Returns the rows that were loaded. If the history has changed since it was read, the request can be repeated.
    pub(super) async fn edit(self, edit: EditHistory) -> Result<u32, Refusal> {
        match self.0.proposer.propose_as_leader(Body::EditHistory(edit)).await? {
            Outcome::Done(answer) => Ok(answer.count),
            Outcome::Rejected(answer) if answer.error != errno::ESLURM_TRANSITION_STATE_NO_UPDATE.code => {
                Err(Refusal::rejected(answer))
            }
            _ => Err(Refusal::busy("the history has changed meanwhile")),
        }
    }
}

fn failed(why: ReadError) -> Refusal {
    Refusal::with(errno::ESLURM_INTERNAL, why.to_string())
}
