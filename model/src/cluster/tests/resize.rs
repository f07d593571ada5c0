//! A running job gives nodes back.

use muster_proto::durable::{JobField, JobTarget, RequeueJob, UpdateJob, command::Body};

use crate::cluster::Outcome;
use crate::cluster::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;

fn keeps(scene: &mut Scene, sluid: u64, nodes: &str) -> bool {
    let update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
    let update = update.with(JobField::RequiredNodes, |spec| spec.request.required_nodes = nodes.into());
    matches!(scene.client(ALICE, Body::UpdateJob(update)), Outcome::Done(_))
}

#[test]
fn a_returned_node_is_free_when_it_reports_and_its_loss_does_not_end_the_job() {
    let mut scene = Scene::up();
    let sluid = scene.run(on_nodes(3), &[(0, 1), (1, 2), (2, 4)]);
    assert!(!keeps(&mut scene, sluid, "n[2-3]") && !keeps(&mut scene, sluid, "n[1,4]"));
    assert!(keeps(&mut scene, sluid, "n[1,3]"));
    assert!(matches!(wanted(&scene.cluster, 1)[..], [NodeOrder::EndAttempt { .. }]));
    let next = scene.submit(batch());
    assert!(scene.place(next, &[(1, 2)]).is_err());
    scene.released(sluid, 1);
    assert_eq!(scene.place(next, &[(1, 2)]), Ok(()));
    assert!(keeps(&mut scene, sluid, "n1"));
    scene.lose(2);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).tres(&scene.cluster.inventory()).nodes), ("RUNNING", 1));
}

#[test]
fn a_requeued_job_gets_back_its_size_and_time_limit() {
    let mut scene = Scene::up();
    let spec = super::het::whole(2, 600);
    let sluid = scene.submit(changed(spec, |it| (it.timing.time_min_s, it.policy.partitions) = (60, "short".into())));
    let asked = scene.job(sluid).request().clone();
    scene.started_by_cycle();
    scene.prepare_all();
    assert!(keeps(&mut scene, sluid, "n1"));
    assert_eq!(scene.job(sluid).time_limit_s(), Some(1_800));
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    scene.released(sluid, 0);
    scene.released(sluid, 1);
    assert_eq!((scene.job(sluid).request(), scene.job(sluid).time_limit_s()), (&asked, Some(36_000)));
}

#[test]
fn components_cannot_all_require_the_same_nodes() {
    let mut scene = Scene::up();
    let first = scene.submit_het(batch(), vec![batch()]).unwrap();
    let update = UpdateJob::of(JobTarget { job_id: scene.job(first).row.job_id, ..JobTarget::default() });
    let update = update.with(JobField::RequiredNodes, |spec| spec.request.required_nodes = "n1".into());
    assert!(matches!(scene.client(ALICE, Body::UpdateJob(update)), Outcome::Rejected(_)));
    assert!(keeps(&mut scene, first + 1, "n1"));
}
