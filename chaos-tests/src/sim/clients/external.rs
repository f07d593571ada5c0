//! With `--site`: another system that runs external jobs, on nodes with a daemon and on an external node.

use muster_channel::Client;
use muster_dialect::conf::node_keys;
use muster_model::cluster::node_is_over;
use muster_proto::durable::{Attempt, CancelJobs, CreateNodes, EndAllocation, JobSpec, JobTarget};
use muster_proto::wire::{ListJobs, Submit, reply, request::Body};

use super::site::{count, pause, wrong};
use super::submitter::submit;
use super::{patient, until_told, wishes};
use crate::oracle::Told;
use crate::sim::chance::Dice;
use crate::sim::site::SLURM_UID;
use crate::sim::world::World;

const JOBS: usize = 4;

pub(super) async fn run(world: World) {
    let (mut dice, admin) = (Dice::new(world.seed, "external"), patient(&world, SLURM_UID, "external"));
    let keys = node_keys("NodeName=x1 CPUs=1 Features=external State=EXTERNAL").expect("the line is valid");
    let has_node = admin.call(Body::CreateNodes(CreateNodes { keys })).await.is_ok();
    for name in (0..JOBS).map(|number| format!("external-{number}")) {
        let awaits_release = !dice.once_in(3);
        let mut spec = JobSpec { awaits_release, ..wishes::waiting(name.clone(), SLURM_UID, 0) };
        spec.request.external = true;
        spec.policy.partitions = if has_node && dice.once_in(2) { "external" } else { "debug" }.to_owned();
        let asked = Submit { spec: Some(spec), ..Submit::default() };
        let Told::Accepted { job_id, sluid } = submit(&world, &admin, &name, asked).await else { continue };
        world.oracle.seen().endable.insert(sluid);
        let targets = vec![JobTarget { sluid, job_id, ..JobTarget::default() }];
        pause(&mut dice, &world, JOBS).await;
        // Refused if the job has lost its node.
        let _ =
            until_told(&admin, Body::CancelJobs(CancelJobs { targets: targets.clone(), ..Default::default() })).await;
        pause(&mut dice, &world, JOBS).await;
        if let Some(attempt) = attempt(&admin, targets).await.filter(|it| it.start_ms != 0 && it.end_ms != 0) {
            count(&world, "external jobs that ran");
            if attempt.nodes.iter().any(|part| node_is_over(part) == awaits_release) {
                wrong(&world, format!("job {job_id} with awaits_release={awaits_release} has {:?}", attempt.nodes));
            }
        }
        let _ = until_told(&admin, Body::EndAllocation(EndAllocation { sluid, wait_status: 0 })).await;
    }
}

pub(super) async fn attempt(client: &Client, targets: Vec<JobTarget>) -> Option<Attempt> {
    let answer = until_told(client, Body::ListJobs(ListJobs { targets, ..ListJobs::default() })).await;
    let Ok(reply::Body::Jobs(mut list)) = answer else { return None };
    list.jobs.pop()?.row?.attempts.pop()
}
