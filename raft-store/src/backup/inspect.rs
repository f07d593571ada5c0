//! Reads a whole snapshot file, loads the state from it, and checks its digest.

use std::collections::BTreeMap;
use std::io::Read;

use super::BackupError;
use super::file::Chunks;
use crate::encoding::Header;
use crate::raft::SnapshotLoader;

/// The contents of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotInfo {
    /// `ClusterName`.
    pub cluster_name: String,
    /// Generated when the cluster was founded.
    pub cluster_id: [u8; 16],
    /// The generation of the cluster.
    pub generation: u64,
    /// The index of its last entry.
    pub index: u64,
    /// The term of that entry.
    pub term: u64,
    /// The cluster time, in milliseconds since the epoch.
    pub cluster_ms: u64,
    /// The digest of the state.
    pub digest: u128,
    /// The number of rows by the name of their table.
    pub rows: BTreeMap<String, u64>,
}

/// Reads a snapshot to its end.
///
/// # Errors
/// The snapshot is truncated or damaged, or of a newer version.
pub fn inspect(source: impl Read) -> Result<SnapshotInfo, BackupError> {
    let mut chunks = Chunks::open(source)?;
    let (header, mut loader) = begin(&mut chunks)?;
    let mut rows = BTreeMap::new();
    let mut count = |part: &[muster_model::cluster::Row]| {
        for row in part {
            *rows.entry(format!("{:?}", row.table)).or_insert(0) += 1;
        }
        Ok(())
    };
    while !loader.take(&chunks.next()?, &mut count).map_err(BackupError::Snapshot)? {}
    chunks.end()?;
    let cluster = loader.into_cluster();
    let meta = cluster.meta();
    Ok(SnapshotInfo {
        cluster_name: meta.cluster_name.clone(),
        cluster_id: cluster_id(&header)?,
        generation: header.generation,
        index: header.applied.at.index,
        term: header.applied.at.term,
        cluster_ms: meta.cluster_ms,
        digest: cluster.digest(),
        rows,
    })
}

/// The id of the cluster that has saved a snapshot. Only the beginning is read.
///
/// # Errors
/// That part cannot be read, is damaged, or is of another format.
pub fn snapshot_cluster_id(source: impl Read) -> Result<[u8; 16], BackupError> {
    let (header, _) = begin(&mut Chunks::open(source)?)?;
    cluster_id(&header)
}

/// Reads the header.
pub(super) fn begin<R: Read>(chunks: &mut Chunks<R>) -> Result<(Header, SnapshotLoader), BackupError> {
    SnapshotLoader::begin(&chunks.next()?).map_err(BackupError::Snapshot)
}

pub(super) fn cluster_id(header: &Header) -> Result<[u8; 16], BackupError> {
    let id = header.cluster_id.as_slice().try_into();
    id.map_err(|_| BackupError::Snapshot("the snapshot is damaged: a cluster id has 16 bytes".into()))
}
