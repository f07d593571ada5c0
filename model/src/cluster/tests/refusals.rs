//! If the planner and apply disagree about a job, only that job waits.

use muster_proto::durable::{
    CommitPlan, JobField, JobSpec, JobTarget, Sharing, UpdateJob, UpdateNode, UpdatePartition, command::Body,
};

use crate::cluster::testing::*;
use crate::cluster::*;
use crate::sched::{Limits, Standing};

/// Schedules as the leader does after each wake-up. Returns the number of plans until there was nothing more to write.
fn schedule(scene: &mut Scene, standing: &mut Standing) -> usize {
    let committed = (0..50).take_while(|_| cycle(scene, standing, |_| ())).count();
    assert!(committed < 50, "plans for ever");
    committed
}

fn cycle(scene: &mut Scene, standing: &mut Standing, meanwhile: impl Fn(&mut Scene)) -> bool {
    standing.follow(standing.look(&scene.cluster, scene.now_ms));
    while !standing.is_complete() {
        standing.follow(standing.look(&scene.cluster, scene.now_ms));
    }
    standing.leave_out_refused();
    let wanted = standing.plan(&Limits::default());
    let CommitPlan { considered, site_changes, .. } = wanted;
    if wanted == (CommitPlan { considered, site_changes, ..CommitPlan::default() }) {
        return false;
    }
    meanwhile(scene);
    match scene.lead(Body::CommitPlan(wanted)) {
        Outcome::Planned { refused, .. } => standing.note_refused(refused),
        other => panic!("{other:?}"),
    }
    true
}

/// Needs whole nodes.
fn whole(nodes: u32, comment: &str) -> JobSpec {
    let mut spec = JobSpec { comment: comment.to_owned(), ..on_nodes(nodes) };
    spec.request.set_sharing(Sharing::Exclusive);
    spec
}

fn runs(scene: &Scene, sluid: u64) -> bool {
    scene.job(sluid).live_attempt().is_some()
}

#[test]
fn a_job_that_apply_refuses_keeps_no_node_from_others() {
    let mut scene = Scene::up();
    let mut standing = Standing::default();
    let refused = scene.submit(whole(4, REFUSED_BY_APPLY));
    assert!(schedule(&mut scene, &mut standing) <= 3);
    let others: Vec<u64> =
        (0..4).map(|_| scene.submit(changed(whole(1, ""), |spec| spec.identity.uid = BOB))).collect();
    assert!(schedule(&mut scene, &mut standing) <= 3);
    assert!(others.iter().all(|sluid| runs(&scene, *sluid)) && !runs(&scene, refused));
    assert_eq!(scene.job(refused).row.reason_detail, "Start refused: planted");
    scene.later(3_600_000);
    assert_eq!(schedule(&mut scene, &mut standing), 1, "others started since: it is tried once more");
    scene.later(3_600_000);
    assert_eq!(schedule(&mut scene, &mut standing), 0, "nothing changed");
}

#[test]
fn many_that_apply_refuses_do_not_fill_the_log() {
    let mut scene = Scene::up();
    let mut standing = Standing::default();
    for _ in 0..200 {
        scene.submit(whole(1, REFUSED_BY_APPLY));
    }
    let other = scene.submit(changed(whole(4, ""), |spec| spec.identity.uid = BOB));
    assert!(schedule(&mut scene, &mut standing) <= 3);
    assert!(runs(&scene, other));
}

#[test]
fn a_new_leader_learns_by_one_refusal() {
    let mut scene = Scene::up();
    scene.submit(whole(4, REFUSED_BY_APPLY));
    schedule(&mut scene, &mut Standing::default());
    assert!(schedule(&mut scene, &mut Standing::default()) <= 2);
}

#[test]
fn a_job_is_tried_again_when_it_or_the_site_changed() {
    let mut scene = Scene::up();
    let mut standing = Standing::default();
    let sluid = scene.submit(whole(2, REFUSED_BY_APPLY));
    schedule(&mut scene, &mut standing);
    let keys = [("MaxTime".to_owned(), "60".to_owned())].into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "short".to_owned(), keys, ..Default::default() }));
    assert_ne!(schedule(&mut scene, &mut standing), 0);
    assert!(!runs(&scene, sluid));
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    scene.client(
        ALICE,
        Body::UpdateJob(
            UpdateJob { target, ..Default::default() }.with(JobField::Comment, |spec| spec.comment = String::new()),
        ),
    );
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    scene.client(
        ALICE,
        Body::UpdateJob(
            UpdateJob { target, ..Default::default() }.with(JobField::MinNodes, |spec| spec.request.min_nodes = 1),
        ),
    );
    schedule(&mut scene, &mut standing);
    assert!(runs(&scene, sluid));
}

#[test]
fn what_a_change_explains_is_planned_again_at_once() {
    let mut scene = Scene::up();
    let mut standing = Standing::default();
    let sluid = scene.submit(whole(2, ""));
    let drain = |scene: &mut Scene| {
        let (names, state, reason) = ("n1".to_owned(), "DRAIN".to_owned(), Some("test".to_owned()));
        scene.client(0, Body::UpdateNode(UpdateNode { names, state, reason, ..Default::default() }));
    };
    assert!(cycle(&mut scene, &mut standing, drain));
    assert!(!runs(&scene, sluid));
    schedule(&mut scene, &mut standing);
    assert!(runs(&scene, sluid));
}
