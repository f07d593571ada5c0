//! Submits the job that recovers by itself, or a stream of short jobs.

use std::time::Duration;

use muster_proto::durable::JobSpec;
use muster_proto::wire::{Submit as Asked, reply, request};
use tokio::time::sleep;

use super::submitter::submit;
use super::{patient, wishes};
use crate::oracle::Told;
use crate::oracle::training::HOPELESS_RESTARTS;
use crate::sim::machine::Work;
use crate::sim::script;
use crate::sim::site::{CORES, FIRST_UID};
use crate::sim::training::{JOB_NODES, Training, outages};
use crate::sim::world::World;

const NAME: &str = "training";
/// Longer than the pause between two faults of a story, ms.
const RUN_MS: u64 = 10_000;
const HANG_TIMEOUT_S: u32 = 2;
/// The jobs of a stream, their run time, and the pause between two of them.
const STREAM_JOBS: u32 = 24;
const SHORT_MS: u64 = 300;
const STREAM_PAUSE: Duration = Duration::from_millis(250);

/// The job is submitted before all others, so it gets the first nodes.
pub(super) async fn run(world: World, training: Training) {
    if let Training::Stream(users) = training {
        return stream(&world, users).await;
    }
    if training == Training::Fleet {
        return fleet(&world).await;
    }
    let is_hopeless = training == Training::Hopeless;
    let spec = JobSpec {
        expedite: training == Training::Expedited,
        auto_resume: training != Training::Expedited,
        hang_timeout_s: HANG_TIMEOUT_S,
        max_restarts: is_hopeless.then_some(HOPELESS_RESTARTS),
        ..whole_nodes(NAME, FIRST_UID, JOB_NODES)
    };
    let (run_ms, status) = if is_hopeless { (SHORT_MS, 0x100) } else { (RUN_MS, 0) };
    let asked = asked(spec, Work { run_ms, status, stubborn: false });
    if let Told::Accepted { sluid, .. } = submit(&world, &patient(&world, FIRST_UID, NAME), NAME, asked).await {
        let seen = &mut world.oracle.seen().training;
        seen.sluid = Some(sluid);
        seen.is_hopeless = is_hopeless;
    }
}

/// The first job has two nodes. Two nodes stay free for the other clients.
async fn fleet(world: &World) {
    for number in 0..world.shape.nodes - 3 {
        let name = format!("fleet{number}");
        let nodes = if number == 0 { 2 } else { 1 };
        let spec =
            JobSpec { auto_resume: true, hang_timeout_s: HANG_TIMEOUT_S, ..whole_nodes(&name, FIRST_UID, nodes) };
        let asked = asked(spec, Work { run_ms: outages::PERIOD_MS, status: 0, stubborn: false });
        if let Told::Accepted { sluid, .. } = submit(world, &patient(world, FIRST_UID, &name), &name, asked).await {
            world.oracle.seen().outages.healthy_jobs.insert(sluid);
        }
    }
}

/// All jobs have one name, as those of a parameter study have.
async fn stream(world: &World, users: u32) {
    for number in 0..STREAM_JOBS {
        sleep(STREAM_PAUSE).await;
        let uid = FIRST_UID + number / 2 % users;
        let asked = asked(whole_nodes("study", uid, 1), Work { run_ms: SHORT_MS, status: 0, stubborn: false });
        let client = patient(world, uid, &format!("study {number}"));
        for _ in 0..2 {
            if let Ok(reply::Body::Submitted(job)) = client.call(request::Body::Submit(asked.clone())).await {
                world.oracle.seen().training.owners.insert(job.sluid, uid);
            }
        }
    }
}

fn whole_nodes(name: &str, uid: u32, nodes: u32) -> JobSpec {
    let mut spec = wishes::waiting(name.to_owned(), uid, 0);
    spec.request.min_nodes = nodes;
    spec.request.max_nodes = nodes;
    spec.request.ntasks = nodes * CORES;
    spec
}

fn asked(spec: JobSpec, work: Work) -> Asked {
    Asked { spec: Some(spec), script: script::text(work).into(), environment: "A=b\0".into(), ..Asked::default() }
}
