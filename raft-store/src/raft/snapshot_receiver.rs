//! Receives a snapshot into new rows, as long as the disk has room for them.

use bytes::Bytes;
use futures::stream::{BoxStream, StreamExt};

use super::Vote;
use super::convert::vote;
use super::snapshot::ReceivedSnapshot;
use super::snapshot_reader::SnapshotLoader;
use crate::encoding::{AppliedRecord, CHUNK_BYTES_READ_MAX, Header};
use crate::identity::Identity;
use crate::store::{RowFiles, Store};

/// The new rows come into force only later, when the snapshot is installed. After an error they are deleted.
pub(crate) async fn receive(
    store: &dyn Store,
    identity: &Identity,
    feature_level_max: u32,
    mut chunks: BoxStream<'_, Bytes>,
) -> Result<(Vote, ReceivedSnapshot), String> {
    let (header, mut loader) = SnapshotLoader::begin(&next_chunk(&mut chunks).await?)?;
    if header.cluster_id != identity.cluster_id || header.generation != identity.generation {
        return Err("the snapshot is of another cluster or generation".into());
    }
    // A complete copy is not installed if its leader was deposed meanwhile. It must not take the room of the next one.
    store.discard_rows(None).map_err(|error| error.to_string())?;
    check_room(store, header.disk_bytes)?;
    let rows = store.fresh_rows().map_err(|error| error.to_string())?;
    match fill(store, &*rows, &header, &mut loader, chunks).await {
        Ok(applied) => {
            let cluster = loader.into_cluster().of_level(feature_level_max);
            Ok((vote(header.vote), ReceivedSnapshot { rows, cluster, applied }))
        }
        Err(why) => {
            // If this fails too, the next snapshot or the next start deletes them.
            let _ = store.discard_rows(Some(&*rows));
            Err(why)
        }
    }
}

/// Makes all rows durable, and returns their applied record.
async fn fill(
    store: &dyn Store,
    rows: &dyn RowFiles,
    header: &Header,
    loader: &mut SnapshotLoader,
    mut chunks: BoxStream<'_, Bytes>,
) -> Result<AppliedRecord, String> {
    while !loader.take(&next_chunk(&mut chunks).await?, &mut |part| rows.fill(part))? {
        // The size in the header is an estimate, and other programs may use the disk too.
        if check_room(store, 0).is_err() {
            // Rows in memory count with more than they take on the disk.
            rows.persist().map_err(|error| error.to_string())?;
            check_room(store, 0)?;
        }
    }
    let applied = AppliedRecord { installed: Some(header.applied.at), ..header.applied.clone() };
    rows.write(&[], &applied).map_err(|error| error.to_string())?;
    match rows.persist() {
        Ok(Some(kept)) if kept == applied => Ok(applied),
        Ok(_) => Err("the rows were not flushed".into()),
        Err(error) => Err(error.to_string()),
    }
}

/// A snapshot must leave half of the space below which a disk counts as full. So a replica with such a disk still gets a
/// small state, and can keep the majority alive.
fn check_room(store: &dyn Store, more_bytes: u64) -> Result<(), String> {
    let room = store.room().map_err(|error| error.to_string())?;
    let needed = more_bytes.saturating_add(room.low_bytes / 2);
    if room.free_bytes >= needed {
        return Ok(());
    }
    let (free_mib, needed_mib) = (room.free_bytes >> 20, needed.div_ceil(1 << 20));
    Err(format!(
        "the receiver's disk has no room for the state: {free_mib} MiB are free, and it needs at least {needed_mib} MiB"
    ))
}

async fn next_chunk(chunks: &mut BoxStream<'_, Bytes>) -> Result<Bytes, String> {
    let bytes = chunks.next().await.ok_or("the snapshot ends too early")?;
    if bytes.len() > CHUNK_BYTES_READ_MAX {
        return Err(format!("a snapshot chunk of {} bytes", bytes.len()));
    }
    Ok(bytes)
}
