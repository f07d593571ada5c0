//! A running job gives nodes back.

use muster_proto::durable::{JobField, JobTarget, UpdateJob, command::Body};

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
