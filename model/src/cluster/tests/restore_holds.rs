//! After a restore or a forced recovery, older jobs wait for a person before they start or restart.

use muster_proto::durable::adoption_row::Outcome as Adoption;
use muster_proto::durable::{
    BeginGeneration, EndCause, JobField, JobSpec, JobTarget, NodeAttempt, UpdateJob, command::Body,
};

use super::adoption::{found, report, result};
use crate::cluster::testing::*;
use crate::cluster::*;

fn begin_generation(scene: &mut Scene, holds_jobs: bool) {
    let store_id = vec![9; 16].into();
    let begin = BeginGeneration { generation: 2, replica: 9, store_id, holds_jobs, ..Default::default() };
    scene.lead(Body::BeginGeneration(begin));
}

fn report_nothing(scene: &mut Scene, nodes: std::ops::Range<u32>) {
    for node in nodes {
        report(scene, node, Vec::new());
    }
}

fn set_hold(scene: &mut Scene, user: u32, sluid: u64, hold: bool) -> Outcome {
    let update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
    scene.client(user, Body::UpdateJob(update.with(JobField::Hold, |spec| spec.policy.hold = hold)))
}

fn held(scene: &Scene) -> Vec<u64> {
    scene.cluster.held_after_restore().map(|job| job.sluid()).collect()
}

/// A run that its node has killed, because it was frozen when the generation began.
fn killed(sluid: u64, job_id: u32, nodes: &str, cores: u8) -> NodeAttempt {
    NodeAttempt { cause: EndCause::NodeFail.into(), ..found(sluid, job_id, nodes, cores) }
}

#[test]
fn waiting_jobs_are_held_until_an_administrator_releases_them_and_all_nodes_have_reported() {
    let mut scene = Scene::up();
    let waiting = scene.submit(batch());
    let tasks = scene.submit(array(1, 4, 0));
    let held_before = scene.submit(changed(batch(), |it| it.policy.hold = true));
    begin_generation(&mut scene, true);
    let new = scene.submit(batch());
    report_nothing(&mut scene, 0..3);
    assert_eq!(held(&scene), [waiting, tasks]);
    assert_eq!(scene.place(new, &[(0, 1)]), Ok(()));

    assert!(matches!(set_hold(&mut scene, ALICE, waiting, false), Outcome::Rejected(_)));
    assert!(matches!(set_hold(&mut scene, ALICE, held_before, false), Outcome::Done(_)), "it is her own hold");
    set_hold(&mut scene, 0, waiting, false);
    assert!(scene.place(waiting, &[(0, 2)]).is_err(), "it may run on n4");
    report_nothing(&mut scene, 3..4);
    assert_eq!(scene.place(waiting, &[(0, 2)]), Ok(()));

    assert_eq!(held(&scene), [tasks]);
    set_hold(&mut scene, 0, tasks, true);
    assert!(held(&scene).is_empty() && scene.job(tasks).is_held(), "a person has decided to hold it");
}

#[test]
fn a_heterogeneous_job_is_not_listed_for_release_while_a_component_has_another_hold() {
    let mut scene = Scene::up();
    let first = scene.submit_het(batch(), vec![batch()]).unwrap();
    begin_generation(&mut scene, true);
    assert_eq!(held(&scene), [first, first + 1]);
    set_hold(&mut scene, 0, first + 1, true);
    assert!(held(&scene).is_empty() && scene.job(first).is_held());
}

#[test]
fn a_generation_holds_nothing_without_the_flag() {
    let mut scene = Scene::up();
    let frozen = scene.run(changed(batch(), |it| it.requeue = Some(true)), &[(0, 1)]);
    let waiting = scene.submit(batch());
    begin_generation(&mut scene, false);
    report(&mut scene, 0, vec![NodeAttempt { released: true, ..killed(frozen, 1, "n1", 1) }]);
    report_nothing(&mut scene, 1..4);
    assert_eq!((scene.long_state(frozen), scene.place(waiting, &[(0, 1)])), ("NODE_FAIL", Ok(())));
}

#[test]
fn the_jobs_of_a_snapshot_are_held_before_the_first_entry() {
    let mut scene = Scene::up();
    let waiting = scene.submit(batch());
    let mut snapshot = scene.reloaded();
    let mut changes = Changes::default();
    snapshot.hold_jobs_of_snapshot(&mut changes);
    assert_eq!(snapshot.held_after_restore().map(|job| job.sluid()).collect::<Vec<_>>(), [waiting]);
    assert_eq!(changes.rows.iter().filter(|row| row.table == Table::Jobs).count(), 1);
    assert_eq!(snapshot.check(), vec![]);
}

#[test]
fn a_held_job_or_task_that_has_started_since_is_adopted() {
    let mut scene = Scene::up();
    let started = scene.submit(batch());
    let tasks = scene.submit(array(1, 4, 0));
    let first = scene.cluster.meta().next_sluid;
    begin_generation(&mut scene, true);
    let task = NodeAttempt { array_job_id: 2, array_task: Some(1), ..found(first, 50, "n1", 2) };
    report(&mut scene, 0, vec![found(started, 1, "n1", 1), task]);
    for sluid in [started, first] {
        assert_eq!((scene.long_state(sluid), scene.job(sluid).is_held()), ("RUNNING", false));
    }
    assert_eq!(held(&scene), [tasks]);
}

#[test]
fn frozen_jobs_are_held_and_one_without_requeue_needs_a_decision_of_its_own() {
    let mut scene = Scene::up();
    let again = scene.run(changed(batch(), |it| it.requeue = Some(true)), &[(0, 1)]);
    let once = scene.run(changed(batch(), |it| it.requeue = Some(false)), &[(0, 2)]);
    begin_generation(&mut scene, true);
    report(&mut scene, 0, vec![killed(again, 1, "n1", 1), killed(once, 2, "n1", 2)]);
    report_nothing(&mut scene, 1..4);
    for sluid in [again, once] {
        scene.released(sluid, 0);
        assert_eq!((scene.long_state(sluid), scene.job(sluid).is_held()), ("PENDING", true));
    }
    assert_eq!((held(&scene), result(&scene, once)), (vec![again], Some(Adoption::Held)));
    set_hold(&mut scene, 0, again, false);
    scene.later(600_000);
    assert_eq!(scene.place(again, &[(1, 1)]), Ok(()));
}

#[test]
fn a_released_job_is_held_again_if_a_later_node_still_has_its_run() {
    let mut scene = Scene::up();
    let sluid = scene.submit(changed(on_nodes(2), |it| it.requeue = Some(true)));
    begin_generation(&mut scene, true);
    report(&mut scene, 0, vec![NodeAttempt { released: true, ..killed(sluid, 1, "n[1-2]", 1) }]);
    assert_eq!(held(&scene), [sluid]);
    set_hold(&mut scene, 0, sluid, false);
    report(&mut scene, 1, vec![found(sluid, 1, "n[1-2]", 1)]);
    assert_eq!(held(&scene), [sluid]);
}

#[test]
fn a_run_that_fails_with_a_node_has_a_lost_result_if_one_of_its_nodes_has_not_reported() {
    let failures: [fn(&mut Scene, u32) -> Outcome; 3] = [
        |scene, node| scene.register(node, "boot-2", 1),
        |scene, node| scene.register(node, "boot-1", 2),
        |scene, node| scene.lose(node),
    ];
    for (fail, holds_jobs) in failures.into_iter().flat_map(|fail| [(fail, true), (fail, false)]) {
        let mut scene = Scene::up();
        let again = |spec: JobSpec| JobSpec { requeue: Some(true), ..spec };
        let unknown = scene.run(again(batch()), &[(0, 1)]);
        let once = scene.run(changed(batch(), |it| it.requeue = Some(false)), &[(0, 2)]);
        let known = scene.run(again(batch()), &[(1, 1)]);
        let half_known = scene.run(again(on_nodes(2)), &[(2, 2), (1, 2)]);
        begin_generation(&mut scene, holds_jobs);
        report(&mut scene, 1, vec![found(known, 3, "n2", 1), found(half_known, 4, "n[2-3]", 2)]);
        fail(&mut scene, 0);
        fail(&mut scene, 1);
        for sluid in [unknown, once, half_known] {
            assert_eq!(scene.job(sluid).row.reason_detail, "ran after the snapshot, held");
            assert_eq!(result(&scene, sluid), Some(Adoption::Held));
        }
        assert!(held(&scene).is_empty() && !scene.job(known).is_held());
    }
}

#[test]
fn a_deadline_does_not_end_a_job_whose_result_is_lost_until_it_is_released() {
    let mut scene = Scene::up();
    let deadline_ms = scene.now_ms + 7_200_000;
    let sluid = scene.run(changed(batch(), |it| it.timing.deadline_ms = deadline_ms), &[(0, 1)]);
    begin_generation(&mut scene, true);
    scene.register(0, "boot-2", 1);
    assert_eq!(scene.cluster.due(deadline_ms, 9), []);
    set_hold(&mut scene, 0, sluid, false);
    assert_eq!(scene.cluster.due(deadline_ms, 9), [sluid]);
}
