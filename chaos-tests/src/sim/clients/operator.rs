//! The operator starts requeued jobs without Slurm's two minutes of waiting, handles jobs whose submitter got no
//! answer, and sometimes moves the leadership.

use std::time::Duration;

use muster_channel::Client;
use muster_dialect::state::JobState;
use muster_proto::durable::{CancelJobs, HoldKind, JobField, JobKind, JobRow, JobTarget, UpdateJob};
use muster_proto::wire::{ListJobs, TransferLeader, reply, request};
use tokio::time::sleep;

use super::{Stage, client};
use crate::oracle::Told;
use crate::sim::bmc::BmcLink;
use crate::sim::chance::Dice;
use crate::sim::clock::EPOCH_MS;
use crate::sim::site::SLURM_UID;
use crate::sim::world::World;

/// One change of the leader in this many rounds.
const HAND_OVER_EVERY: u64 = 25;

/// Acts until the end of the run.
pub(super) async fn run(world: World, stage: Stage) {
    let mut dice = Dice::new(world.seed, "operator");
    let client = client(&world, SLURM_UID, "operator", world.shape.client_doors());
    // A new leader repeats the call that was under way, so the turn of the next controller would hardly come.
    let waits_for_devices = world.shape.story.is_some_and(|story| story.leaders_bmc_links != BmcLink::Up);
    // A change of the leader at the beginning of an outage lengthens the charges.
    let hands_over = world.shape.faults && !waits_for_devices && !world.shape.outlasts_limits();
    while !stage.is_closed() {
        sleep(Duration::from_millis(dice.between(50, 300))).await;
        hurry(&world, &client).await;
        if hands_over && !stage.is_done() && dice.once_in(HAND_OVER_EVERY) {
            let told = client.call(request::Body::TransferLeader(TransferLeader::default())).await;
            world
                .trace
                .event(&format!("asked to hand over: {}", told.map_or_else(|why| why.to_string(), |_| "done".into())));
        }
    }
}

/// Sends `scontrol update StartTime=now` for every requeued job, and for jobs whose users never received the job id.
async fn hurry(world: &World, client: &Client) {
    let Ok(reply::Body::Jobs(list)) = client.call(request::Body::ListJobs(ListJobs::default())).await else { return };
    for row in list.jobs.iter().filter_map(|job| job.row.as_ref()) {
        if let Some(body) = wanted(world, row) {
            // The next round checks the job again, whatever the answer is.
            let _ = client.call(body).await;
        }
    }
}

fn wanted(world: &World, row: &JobRow) -> Option<request::Body> {
    let spec = row.spec.as_ref().filter(|spec| !spec.cron)?;
    let target = JobTarget { sluid: row.sluid, job_id: row.job_id, ..JobTarget::default() };
    let pending = row.state == JobState::Pending.code();
    let unknown = world.oracle.seen().submits.get(&spec.name).is_some_and(|submit| submit.told == Told::Unknown);
    if unknown && spec.kind() == JobKind::Alloc && row.end_ms == 0 {
        return Some(request::Body::CancelJobs(CancelJobs { targets: vec![target], ..CancelJobs::default() }));
    }
    let mut update = UpdateJob::of(target);
    // A job that a restore has held has run already.
    let has_run = row.hold() == HoldKind::Admin && world.oracle.seen().restored_ms.is_some();
    if unknown && row.hold != 0 && !has_run {
        update.set(JobField::Hold, |spec| spec.policy.hold = false);
    }
    // A much later begin time was requested by the user. That of a requeued job was not.
    let wished = spec.timing.begin_ms == EPOCH_MS + super::writer::LATER_MS && !unknown;
    if spec.timing.begin_ms != 0 && !wished {
        update.set(JobField::Begin, |spec| spec.timing.begin_ms = 0);
    }
    (pending && !update.fields.is_empty()).then_some(request::Body::UpdateJob(update))
}
