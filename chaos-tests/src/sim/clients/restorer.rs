//! With `--restore`: saves the snapshot, and afterwards cancels what waits for a person.

use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use muster_channel::Client;
use muster_proto::durable::{CancelJobs, JobKind, JobTarget};
use muster_proto::wire::{ListJobs, reply, request};
use muster_raft_store::inspect;
use tokio::time::{sleep, timeout};

use super::{LOOK, ONE_TRY, Stage, client};
use crate::sim::chance::Dice;
use crate::sim::site::SLURM_UID;
use crate::sim::world::World;

/// Acts until the end of the run.
pub(super) async fn run(world: World, stage: Stage) {
    let admin = client(&world, SLURM_UID, "restorer", world.shape.client_doors());
    sleep(Duration::from_millis(Dice::new(world.seed, "snapshot").between(1_000, 6_000))).await;
    while !stage.is_closed() && world.snapshot.get().is_none() {
        match timeout(ONE_TRY, save(&world)).await {
            Ok(Some(snapshot)) => drop(world.snapshot.set(snapshot)),
            Ok(None) | Err(_) => sleep(LOOK).await,
        }
    }
    while !stage.is_closed() {
        sleep(Duration::from_millis(500)).await;
        if stage.is_done() {
            cancel_leftovers(&world, &admin).await;
        }
    }
}

/// As a controller does by its schedule. It sends no snapshot over a network without TLS.
async fn save(world: &World) -> Option<Vec<u8>> {
    let (_, replica) = world.seats.replicas().into_iter().next()?;
    let pieces: Vec<Bytes> = replica.save_snapshot().await.ok()?.bytes.collect().await;
    Some(pieces.concat()).filter(|file| inspect(&file[..]).is_ok())
}

/// Jobs whose result or release was lost, and allocations whose user has left.
async fn cancel_leftovers(world: &World, admin: &Client) {
    let Ok(reply::Body::Jobs(list)) = admin.call(request::Body::ListJobs(ListJobs::default())).await else { return };
    for row in list.jobs.iter().filter_map(|job| job.row.as_ref()).filter(|row| row.end_ms == 0) {
        if row.hold != 0 || row.spec.as_ref().is_some_and(|spec| spec.kind() == JobKind::Alloc) {
            let targets = vec![JobTarget { sluid: row.sluid, job_id: row.job_id, ..JobTarget::default() }];
            if admin.call(request::Body::CancelJobs(CancelJobs { targets, ..CancelJobs::default() })).await.is_ok() {
                *world.oracle.seen().repeats.entry("jobs cancelled after a restore").or_default() += 1;
            }
        }
    }
}
