//! Puts the rows of an archive back.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_model::cluster::{Table, history_version};
use muster_proto::durable::{ArchivePart, EditHistory, command::Body};

use super::disk::Disk;
use crate::context::ReplicaContext;
use crate::request::Refusal;

/// Returns the number of rows that the history did not have.
pub(crate) async fn load(member: &ReplicaContext, part: ArchivePart) -> Result<u32, Refusal> {
    let disk = Disk(member);
    let meta = disk.caught_up().await?;
    // Its jobs would have the sluids of others.
    if part.cluster_id != meta.cluster_id {
        return Err(Refusal::with(errno::ESLURM_INVALID_CLUSTER_NAME, "this is an archive of another cluster"));
    }
    if member.local.read(|cluster| cluster.awaits_nodes()) {
        return Err(Refusal::with(
            errno::SLURM_ERROR,
            "not all nodes have reported since the restore: muster snapshot adopted",
        ));
    }
    let (mut loaded, mut seen) = (Vec::new(), BTreeSet::new());
    for row in part.rows {
        let newer = || Refusal::with(errno::ESLURM_NOT_SUPPORTED, "the archive has rows of a newer version of Muster");
        let table = Table::of_number(row.table).ok_or_else(newer)?;
        if seen.insert((table, row.key.clone())) && disk.row(table, &row.key)?.is_none() {
            loaded.push(row);
        }
        tokio::task::consume_budget().await;
    }
    if loaded.is_empty() {
        return Ok(0);
    }
    disk.commit(Body::EditHistory(EditHistory { version: history_version(&meta), loaded, ..EditHistory::default() }))
        .await
}
