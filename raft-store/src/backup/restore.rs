//! Restores a snapshot into a new store. Its replica is the only voter, and other replicas join later as usual.

use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use muster_model::cluster::{Changes, Cluster};
use muster_proto::durable::ConfigFiles;
use prost::Message;

use super::file::Chunks;
use super::inspect::{begin, cluster_id};
use super::{BackupError, OlderJobs, SoleVoter, first_of_generation, next_generation, sole_membership};
use crate::encoding::{AppliedRecord, Header, LogRecord, Payload, Position, VoteRecord};
use crate::errors::OpenError;
use crate::identity::Identity;
use crate::store::{self, Fact, LogOp, RowFiles, Store, StoreKind, Watermark};

/// Replica ids that are skipped, because they may have been assigned since the snapshot was taken.
const REPLICAS_PASSED_OVER: u64 = 1_000;
/// No host can have this name, so no controller starts with the store of a copy.
const COPY_NAME: &str = "(copy of a snapshot)";

/// The result of a restore.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// The identity of the new replica.
    pub identity: Identity,
    /// The last entry of the snapshot.
    pub index: u64,
    /// The feature level of the snapshot, if it was lifted to the oldest one that this program runs.
    pub old_level: Option<u32>,
}

/// A snapshot in rows that its store does not use yet.
struct Loaded {
    header: Header,
    rows: Arc<dyn RowFiles>,
    cluster: Cluster,
    old_level: Option<u32>,
}

/// Fills an empty store from the snapshot `source`, and begins a new generation of its cluster. On a disk, the store is
/// created in a temporary directory that is renamed at the end. So an interrupted restore leaves nothing that looks
/// like a store. `configure` sees the snapshot's state, and returns the files to put in force, if any.
///
/// # Errors
/// The snapshot is incomplete, the store is not empty, or `configure` fails. Nothing was changed then.
pub fn restore(
    kind: &StoreKind,
    source: impl Read,
    voter: &SoleVoter,
    older_jobs: OlderJobs,
    configure: impl FnOnce(&Cluster) -> Result<Option<ConfigFiles>, String>,
) -> Result<Restored, BackupError> {
    match kind {
        StoreKind::Memory(_) => {
            let made = store::open(kind)?;
            let restored = restore_into(&*made, source, voter, older_jobs, configure);
            made.close();
            restored
        }
        StoreKind::Disk(path) => {
            check_empty(path)?;
            let temporary = temporary(path);
            remove(&temporary)?;
            let made = store::open(&StoreKind::Disk(temporary.clone()))?;
            let restored = restore_into(&*made, source, voter, older_jobs, configure);
            made.close();
            drop(made);
            if restored.is_err() {
                remove(&temporary)?;
                return restored;
            }
            remove(path)?;
            std::fs::rename(&temporary, path)?;
            if let Some(parent) = path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
                std::fs::File::open(parent)?.sync_all()?;
            }
            restored
        }
    }
}

/// Fills the empty store at `path` with the state of the snapshot, for a replica of another cluster: the store's
/// random id is its cluster id. No generation begins. Returns the replica's identity, and the state.
///
/// # Errors
/// The snapshot is incomplete, or the store is not empty.
pub fn restore_copy(path: &Path, source: impl Read) -> Result<(Identity, Cluster), BackupError> {
    let store = store::open(&StoreKind::Disk(path.into()))?;
    let copied = copy_into(&*store, source);
    store.close();
    copied
}

fn copy_into(store: &dyn Store, source: impl Read) -> Result<(Identity, Cluster), BackupError> {
    let Loaded { header, rows, cluster, .. } = load(store, source)?;
    let store_id = store.state().store_id;
    let identity = Identity {
        cluster_id: store_id,
        generation: header.generation,
        replica: cluster.meta().next_replica,
        store_id,
        name: COPY_NAME.to_owned(),
    };
    let at = header.applied.at;
    let first = LogRecord { at: Position { term: at.term, index: at.index + 1 }, payload: Some(Payload::Blank(true)) };
    install(store, rows, at, &identity, "", &first)?;
    Ok((identity, cluster))
}

fn temporary(path: &Path) -> PathBuf {
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(".restoring");
    path.with_file_name(name)
}

fn remove(path: &Path) -> Result<(), BackupError> {
    match std::fs::remove_dir_all(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(()),
    }
}

/// Fails if the directory has a log or an identity. A store id alone does not matter: every controller creates one.
fn check_empty(path: &Path) -> Result<(), BackupError> {
    if path.exists() {
        let state = store::peek(&StoreKind::Disk(path.into()))?;
        if state.identity.is_some() || path.join("log").exists() {
            return Err(BackupError::NotEmpty { path: path.into() });
        }
    }
    Ok(())
}

fn restore_into(
    store: &dyn Store,
    source: impl Read,
    voter: &SoleVoter,
    older_jobs: OlderJobs,
    configure: impl FnOnce(&Cluster) -> Result<Option<ConfigFiles>, String>,
) -> Result<Restored, BackupError> {
    let Loaded { header, rows, mut cluster, old_level } = load(store, source)?;
    let files = configure(&cluster).map_err(BackupError::Refused)?;
    // Not left to the first entry, which does neither below the feature level of `RestoreGivesNothingBack`.
    let mut voided = Changes::default();
    cluster.void_join_tokens_of_snapshot(&mut voided);
    rows.fill(&voided.rows)?;
    if older_jobs == OlderJobs::Hold {
        let mut changes = Changes::default();
        cluster.hold_jobs_of_snapshot(&mut changes);
        rows.fill(&changes.rows)?;
    }
    let meta = cluster.meta();
    let identity = Identity {
        cluster_id: cluster_id(&header)?,
        generation: next_generation(header.generation.max(meta.generation), voter),
        replica: meta.next_replica + REPLICAS_PASSED_OVER,
        store_id: store.state().store_id,
        name: voter.name.clone(),
    };
    let at = header.applied.at;
    let first = Position { term: at.term, index: at.index + 1 };
    let record = first_of_generation(first, &identity, voter, meta.cluster_ms, meta.feature_level, files, older_jobs);
    install(store, rows, at, &identity, &voter.address, &record)?;
    Ok(Restored { identity, index: at.index, old_level })
}

/// Reads the snapshot, checks its digest, and lifts it if it is below the oldest feature level.
fn load(store: &dyn Store, source: impl Read) -> Result<Loaded, BackupError> {
    if store.state().identity.is_some() || store.log().last()?.is_some() {
        return Err(BackupError::NotEmpty { path: store.path() });
    }
    let mut chunks = Chunks::open(source)?;
    let (header, mut loader) = begin(&mut chunks)?;
    let rows = store.fresh_rows()?;
    while !loader.take(&chunks.next()?, &mut |part| rows.fill(part)).map_err(BackupError::Snapshot)? {}
    chunks.end()?;
    let mut cluster = loader.into_cluster();
    let mut changes = Changes::default();
    let old_level = cluster.lift(&mut changes);
    rows.fill(&changes.rows)?;
    Ok(Loaded { header, rows, cluster, old_level })
}

/// Makes the store that of the only voter, with `rows` as of the entry `at`. Its log begins with `first`.
fn install(
    store: &dyn Store,
    rows: Arc<dyn RowFiles>,
    at: Position,
    identity: &Identity,
    address: &str,
    first: &LogRecord,
) -> Result<(), BackupError> {
    let membership = sole_membership(identity.replica, address, Some(at));
    let applied = AppliedRecord { at, membership, installed: Some(at) };
    rows.write(&[], &applied)?;
    if rows.persist()?.as_ref() != Some(&applied) {
        return Err(io_error(store, "the rows were not flushed").into());
    }
    store.switch_rows(rows)?;
    write_log(store, at, first, identity.replica)?;
    store.set_identity(identity)?;
    Ok(())
}

fn io_error(store: &dyn Store, why: &str) -> OpenError {
    OpenError::Io { path: store.path(), why: why.into() }
}

/// Writes a log that has only the first entry of the generation. The rows have everything before it.
fn write_log(store: &dyn Store, at: Position, record: &LogRecord, replica: u64) -> Result<(), BackupError> {
    let first = record.at;
    let vote = VoteRecord { term: at.term, candidate: replica, won: false };
    let log = store.log();
    log.write(&[
        LogOp::Set(Fact::Purged, at.encode_to_vec()),
        LogOp::Set(Fact::Vote, vote.encode_to_vec()),
        LogOp::Put { index: first.index, record: record.encode_to_vec().into() },
    ])?;
    log.sync()?;
    log.set_watermark(&Watermark { sequence: 1, last: Some(first), vote: Some(vote) })?;
    Ok(())
}
