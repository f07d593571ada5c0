//! An administrator takes a feature from a node just as a job that needs it is released. So the change often comes between a plan
//! and its entry in the log.

use std::time::Duration;

use muster_channel::Client;
use muster_proto::durable::{CancelJobs, JobField, JobTarget, UpdateJob, UpdateNode};
use muster_proto::wire::{ListNodes, Submit, reply, request::Body};
use tokio::time::sleep;

use super::external::attempt;
use super::site::{count, pause, wrong};
use super::submitter::submit;
use super::{patient, until_told, wishes};
use crate::oracle::Told;
use crate::sim::chance::Dice;
use crate::sim::machine::Work;
use crate::sim::script;
use crate::sim::site::{FIRST_UID, SLURM_UID};
use crate::sim::states::{CHANGES_AFTER_PLANS, CHANGES_BEFORE_PLANS};
use crate::sim::world::World;

const ROUNDS: usize = 60;
const NODE: &str = "n4";
const FEATURE: &str = "image";
/// The change follows the release after at most this time, ms. An entry takes less.
const DELAY_MAX_MS: u64 = 20;

pub(super) async fn run(world: World) {
    let mut dice = Dice::new(world.seed, "imager");
    let (admin, user) = (patient(&world, SLURM_UID, "imager"), patient(&world, FIRST_UID, "imaged"));
    for name in (0..ROUNDS).map(|number| format!("imaged-{number}")) {
        set_feature(&admin, FEATURE).await;
        let Told::Accepted { job_id, sluid } = submit(&world, &user, &name, held_job(&name)).await else { continue };
        world.oracle.seen().endable.insert(sluid);
        let target = JobTarget { sluid, job_id, ..JobTarget::default() };
        pause(&mut dice, &world, ROUNDS).await;
        race(&admin, &user, target.clone(), Duration::from_millis(dice.between(0, DELAY_MAX_MS))).await;
        let (attempt, changed_ms) = (attempt(&admin, vec![target.clone()]).await, changed_ms(&admin).await);
        count(&world, if attempt.is_some() { CHANGES_AFTER_PLANS } else { CHANGES_BEFORE_PLANS });
        if attempt.zip(changed_ms).is_some_and(|(attempt, changed_ms)| attempt.placed_ms > changed_ms) {
            wrong(&world, format!("{name} was placed on {NODE} after that had lost its feature"));
        }
        // Refused if the job has ended.
        let _ = until_told(&user, Body::CancelJobs(CancelJobs { targets: vec![target], ..Default::default() })).await;
    }
}

fn held_job(name: &str) -> Submit {
    let mut spec = wishes::waiting(name.to_owned(), FIRST_UID, 0);
    (spec.request.features, spec.policy.hold) = (FEATURE.to_owned(), true);
    let script = script::text(Work { run_ms: 50, status: 0, stubborn: false }).into();
    Submit { spec: Some(spec), script, ..Submit::default() }
}

async fn race(admin: &Client, user: &Client, target: JobTarget, delay: Duration) {
    let mut release = UpdateJob::of(target);
    release.set(JobField::Hold, |spec| spec.policy.hold = false);
    let change = async {
        sleep(delay).await;
        set_feature(admin, "other").await;
    };
    // A repeated release is refused if the job runs.
    let (_released, ()) = tokio::join!(until_told(user, Body::UpdateJob(release)), change);
}

/// The reason records the time of the change.
async fn set_feature(admin: &Client, feature: &str) {
    let text = Some(feature.to_owned());
    let (features, active_features) = (text.clone(), text.clone());
    let update = UpdateNode { names: NODE.to_owned(), features, active_features, reason: text, ..Default::default() };
    until_told(admin, Body::UpdateNode(update)).await.expect("an administrator may change the features of a node");
}

/// `None`: the node has got another reason since.
async fn changed_ms(admin: &Client) -> Option<u64> {
    let answer = until_told(admin, Body::ListNodes(ListNodes { names: NODE.to_owned(), ..ListNodes::default() })).await;
    let Ok(reply::Body::Nodes(mut list)) = answer else { return None };
    list.nodes.pop()?.row.filter(|row| row.reason == "other").map(|row| row.reason_ms)
}
