//! Which jobs the conditions of a cancel select, at and below `Feature::ExactCancel`.

use muster_proto::durable::{CancelJobs, Channel, JobSpec, JobTarget, command::Body};

use crate::cluster::testing::*;
use crate::cluster::*;

const EXACT: u32 = Feature::ExactCancel.level();

/// Two jobs ask for both partitions. The first one runs in `debug`, and the second one waits.
fn two_jobs(level: u32) -> (Scene, [u64; 2]) {
    let mut scene = Scene::up_at(level, CONF);
    let jobs = [scene.run(in_both(batch()), &[(0, 1)]), scene.submit(in_both(batch()))];
    (scene, jobs)
}

fn in_both(spec: JobSpec) -> JobSpec {
    changed(spec, |it| it.policy.partitions = "debug,short".into())
}

fn of_partition(name: &str) -> CancelJobs {
    CancelJobs { partition: name.into(), ..CancelJobs::default() }
}

fn plan(scene: &Scene, uid: u32, command: CancelJobs) -> CancelPlan {
    scene.cluster.plan_cancel(&origin(uid, Channel::Client), command)
}

fn cancel_as_planned(scene: &mut Scene, command: CancelJobs) {
    let CancelPlan::Propose(command) = plan(scene, 0, command) else { panic!("no command") };
    assert!(matches!(scene.client(0, Body::CancelJobs(*command)), Outcome::Done(_)));
}

#[test]
fn apply_selects_exactly_from_its_level_on_and_as_before_below_it() {
    for (level, command, states) in [
        (EXACT, of_partition("short"), ["RUNNING", "CANCELLED"]),
        (EXACT, CancelJobs::default(), ["RUNNING", "PENDING"]),
        (EXACT - 1, of_partition("short"), ["COMPLETING", "CANCELLED"]),
        (EXACT - 1, CancelJobs::default(), ["COMPLETING", "CANCELLED"]),
    ] {
        let (mut scene, jobs) = two_jobs(level);
        scene.client(0, Body::CancelJobs(command));
        assert_eq!(jobs.map(|job| scene.long_state(job)), states, "level {level}");
    }
}

#[test]
fn below_the_level_the_leader_names_the_jobs_only_where_the_rules_differ() {
    let (mut scene, jobs) = two_jobs(EXACT - 1);
    assert_eq!(plan(&scene, 0, of_partition("debug")), CancelPlan::Propose(of_partition("debug").into()));
    assert_eq!(plan(&scene, BOB, of_partition("short")), CancelPlan::Propose(of_partition("short").into()));
    cancel_as_planned(&mut scene, of_partition("short"));
    assert_eq!(jobs.map(|job| scene.long_state(job)), ["RUNNING", "CANCELLED"]);
    assert_eq!(plan(&scene, 0, of_partition("short")), CancelPlan::NothingMatches);
}

#[test]
fn below_the_level_the_id_of_an_array_spares_its_task_in_another_partition() {
    let (mut scene, [_, other]) = two_jobs(EXACT - 1);
    let waiting = scene.submit(in_both(array(1, 3, 0)));
    scene.place_task(waiting, Some(1), &[(1, 1)]).unwrap();
    let job_id = scene.job(waiting).row.job_id;
    let targets = vec![JobTarget { job_id, ..JobTarget::default() }];
    cancel_as_planned(&mut scene, CancelJobs { targets, ..of_partition("short") });
    let started = scene.cluster.jobs.by_job_id(job_id, Some(1)).unwrap().sluid();
    assert_eq!([started, waiting, other].map(|job| scene.long_state(job)), ["CONFIGURING", "CANCELLED", "PENDING"]);
}

#[test]
fn below_the_level_more_jobs_than_one_command_can_name_are_refused() {
    let (mut scene, _) = two_jobs(EXACT - 1);
    scene.checks = false;
    for _ in 0..TARGETS_MAX {
        scene.submit(in_both(batch()));
    }
    assert_eq!(plan(&scene, 0, of_partition("short")), CancelPlan::TooManyJobs);
}
