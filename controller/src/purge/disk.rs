//! The rows on this controller's disk, for listings, and for commands that depend on what apply cannot read.

use std::ops::Range;
use std::time::Duration;

use muster_dialect::errno;
use muster_model::cluster::{KeyRange, Outcome, Table, history_version};
use muster_proto::durable::{MetaRow, command::Body};
use muster_raft_store::{FoundRows, KeyAndValue, ReadError};

use crate::context::ReplicaContext;
use crate::request::{Refusal, damaged_row, decode_row};

/// Rows reach the disk a moment after they were applied.
const STORED_WITHIN: Duration = Duration::from_secs(10);
const LOOK_AGAIN: Duration = Duration::from_millis(2);
/// Records of the completion feed in one command.
const FEED_ROWS_MAX: usize = 256;

/// See the module.
#[derive(Clone, Copy)]
pub(crate) struct Disk<'m>(pub(crate) &'m ReplicaContext);

impl Disk<'_> {
    /// The meta row on disk, as soon as the disk has what is applied now.
    pub(crate) async fn caught_up(self) -> Result<MetaRow, Refusal> {
        let time_of = |meta: &MetaRow| (meta.time_corrections.map(|it| it.count), meta.cluster_ms);
        let version_of = |meta: &MetaRow| history_version(meta) + meta.feed.map_or(0, |it| it.tried + it.removed);
        let progress = |meta: &MetaRow| (version_of(meta), time_of(meta));
        let (version, time) = self.0.local.read(|cluster| progress(cluster.meta()));
        let began = tokio::time::Instant::now();
        while began.elapsed() < STORED_WITHIN {
            let meta: MetaRow = decode_row(Table::Meta, &[], &self.row(Table::Meta, &[])?.unwrap_or_default())?;
            if version_of(&meta) >= version && time_of(&meta) >= time {
                return Ok(meta);
            }
            tokio::time::sleep(LOOK_AGAIN).await;
        }
        Err(Refusal::busy("the disk of the leader is slow"))
    }

    pub(crate) fn row(self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
        self.0.local.replica.row(table, key).map_err(failed)
    }

    /// The rows with these keys, which must be in ascending order.
    pub(crate) fn rows_with_keys(self, table: Table, keys: &[&[u8]]) -> Result<Vec<Option<Vec<u8>>>, Refusal> {
        self.0.local.replica.rows_with_keys(table, keys).map_err(failed)
    }

    /// See [`muster_raft_store::Replica::groups`].
    pub(crate) fn groups(
        self,
        table: Table,
        prefixes: &[&[u8]],
        limit: usize,
    ) -> Result<Vec<Vec<KeyAndValue>>, Refusal> {
        self.0.local.replica.groups(table, prefixes, limit).map_err(failed)
    }

    /// At most `limit` rows with keys `from..to`.
    pub(crate) fn rows(self, table: Table, from: &[u8], to: &[u8], limit: usize) -> Result<Vec<KeyAndValue>, Refusal> {
        self.0.local.replica.rows(table, from, Some(to), limit).map_err(failed)
    }

    /// See [`muster_raft_store::Replica::find_rows`].
    pub(crate) fn find_rows(
        self,
        range: &KeyRange,
        limit: usize,
        is_wanted: &dyn Fn(&[u8]) -> bool,
    ) -> Result<FoundRows, Refusal> {
        self.0.local.replica.find_rows(range.table, (&range.from, &range.to), limit, is_wanted).map_err(failed)
    }

    /// At most `limit` rows whose keys begin with `prefix`.
    pub(crate) fn rows_of(self, table: Table, prefix: &[u8], limit: usize) -> Result<Vec<KeyAndValue>, Refusal> {
        self.rows(table, prefix, &[prefix, &[u8::MAX; 32]].concat(), limit)
    }

    /// The first records of the completion feed in this range, with their positions.
    pub(crate) fn feed(self, at: Range<u64>) -> Result<Vec<(u64, Vec<u8>)>, Refusal> {
        if at.is_empty() {
            return Ok(Vec::new());
        }
        let rows = self.rows(Table::Feed, &at.start.to_be_bytes(), &at.end.to_be_bytes(), FEED_ROWS_MAX)?;
        let position = |key: &[u8]| feed_position(key).ok_or_else(|| damaged_row(Table::Feed, key));
        rows.into_iter().map(|(key, value)| Ok((position(&key)?, value))).collect()
    }

    /// Returns the rows that were loaded. If the history has changed since it was read, the request can be repeated.
    pub(crate) async fn commit(self, edit: Body) -> Result<u32, Refusal> {
        match self.0.proposer.propose_as_leader(edit).await? {
            Outcome::Done(answer) => Ok(answer.count),
            Outcome::Rejected(answer) if answer.error != errno::ESLURM_TRANSITION_STATE_NO_UPDATE.code => {
                Err(Refusal::rejected(answer))
            }
            _ => Err(Refusal::busy("the history has changed meanwhile")),
        }
    }
}

pub(super) fn feed_position(key: &[u8]) -> Option<u64> {
    key.try_into().ok().map(u64::from_be_bytes)
}

fn failed(why: ReadError) -> Refusal {
    Refusal::with(errno::ESLURM_INTERNAL, why.to_string())
}
