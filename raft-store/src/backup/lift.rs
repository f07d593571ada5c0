//! Lifts a store in place to the oldest feature level that this program runs.
//!
//! There are two atomic writes: first the log, then the rows. Until the second is flushed, the store has its old level
//! and no unapplied entry, so an interrupted lift can be repeated. The history is not copied.

use std::path::Path;

use muster_model::cluster::{Changes, Cluster, FEATURE_LEVEL_MIN};
use prost::Message;

use super::BackupError;
use crate::encoding::Position;
use crate::errors::OLDER_RELEASES_PAGE;
use crate::replica::load_cluster;
use crate::skips;
use crate::store::{self, Fact, LogOp, Store, failure};

/// The state of a store after its lift.
pub(super) struct Lifted {
    /// The last entry in the rows.
    pub(super) index: u64,
    pub(super) cluster: Cluster,
    pub(super) old_level: Option<u32>,
}

/// Tells an operator that a state was lifted from `old_level`, and where to read what that changes.
#[must_use]
pub fn describe_lift(old_level: u32) -> String {
    format!(
        "The feature level has risen from {old_level} to {FEATURE_LEVEL_MIN}. That turns on changes of behaviour: read \
         them in {OLDER_RELEASES_PAGE}"
    )
}

/// `None`: the store needs no lift, and was not changed. It is not changed either if it has unapplied entries.
pub(super) fn lift_store(directory: &Path) -> Result<Option<Lifted>, BackupError> {
    let Some(store) = store::open_to_lift(directory)? else { return Ok(None) };
    let lifted = lift(&*store);
    store.close();
    lifted.map(Some)
}

fn lift(store: &dyn Store) -> Result<Lifted, BackupError> {
    let rows = store.rows();
    let applied = rows.applied()?.ok_or_else(|| BackupError::NoReplica { path: store.path() })?;
    let mut cluster = load_cluster(&*rows).map_err(BackupError::Refused)?;
    let mut changes = Changes::default();
    let old_level = cluster.lift(&mut changes);
    close_old_log(store, applied.at)?;
    rows.write(&changes.rows, &applied)?;
    if rows.persist()?.as_ref() != Some(&applied) {
        return Err(failure("the rows were not flushed").into());
    }
    Ok(Lifted { index: applied.at.index, cluster, old_level })
}

/// Purges the log up to `applied`, so that a controller that lags gets a snapshot and no old entries. The same write
/// changes the mark, so that this store never forms a majority with stores that were not lifted.
pub(super) fn close_old_log(store: &dyn Store, applied: Position) -> Result<(), BackupError> {
    let mut record = skips::read_record(store)?;
    if !record.indices.contains(&skips::LIFT) {
        record.mark = skips::add(record.mark, skips::LIFT);
        record.indices.push(skips::LIFT);
    }
    let log = store.log();
    log.write(&[
        LogOp::Set(Fact::Purged, applied.encode_to_vec()),
        LogOp::PurgeTo(applied.index),
        LogOp::Set(Fact::Skips, record.encode_to_vec()),
    ])?;
    Ok(log.sync()?)
}
