//! Which jobs gain age, and what updates do to priorities.

use muster_proto::durable::{
    ContinueWork, JobField, JobSpec, JobTarget, LimitKind, QosSettings, UpdateJob, command::Body,
};

use super::limits::{job, limit, set_limit, set_qos};
use super::past_usage::multifactor;
use super::usage::tick;
use crate::accounting::NO_LIMIT;
use crate::cluster::budget::RECORDS_AT_ONCE_MAX;
use crate::cluster::testing::*;
use crate::cluster::*;

/// Since when the job gains age, ms; 0: it does not.
fn since(scene: &Scene, sluid: u64) -> u64 {
    scene.job(sluid).own_priority(&scene.cluster.priorities()).accrue_ms
}

/// Returns whether the update was accepted.
fn update(scene: &mut Scene, user: u32, sluid: u64, fields: &[JobField], change: fn(&mut JobSpec)) -> bool {
    let mut update = UpdateJob::of(JobTarget { job_id: scene.job(sluid).row.job_id, ..JobTarget::default() });
    fields.iter().for_each(|field| update.set(*field, change));
    matches!(scene.client(user, Body::UpdateJob(update)), Outcome::Done(_))
}

#[test]
fn a_free_place_goes_to_the_oldest_job_that_is_within_all_its_limits() {
    let mut scene = multifactor("");
    set_limit(&mut scene, "physics", LimitKind::GrpJobsAccrue, "", 2);
    set_limit(&mut scene, "alice", LimitKind::MaxJobsAccrue, "", 1);
    let jobs = ["alice", "bob", "alice", "bob"].map(|user| scene.submit(job(user, 1)));
    assert_eq!(jobs.map(|it| since(&scene, it)), [1_000_000, 1_000_000, 0, 0]);
    assert!(update(&mut scene, BOB, jobs[1], &[JobField::Hold], |spec| spec.policy.hold = true));
    let newcomer = scene.submit(job("bob", 1));
    scene.later(5_000);
    tick(&mut scene);
    assert_eq!((jobs.map(|it| since(&scene, it)), since(&scene, newcomer)), ([1_000_000, 0, 0, 1_005_000], 0));
    assert_eq!(scene.reloaded().age_queue, scene.cluster.age_queue);
}

#[test]
fn each_task_of_an_array_takes_a_place() {
    let mut scene = multifactor("");
    set_limit(&mut scene, "alice", LimitKind::MaxJobsAccrue, "", 2);
    let tasks = scene.submit(changed(job("alice", 1), |spec| spec.array = array(1, 5, 0).array));
    for (task, expected) in [(1, 1_000_000), (2, 0)] {
        scene.place_task(tasks, Some(task), &[(task, 1)]).unwrap();
        assert_eq!(since(&scene, tasks), expected);
    }
    scene.later(5_000);
    tick(&mut scene);
    assert_eq!(since(&scene, tasks), 1_005_000);
}

#[test]
fn a_job_that_begins_later_takes_no_place_before() {
    let mut scene = multifactor("");
    set_limit(&mut scene, "alice", LimitKind::MaxJobsAccrue, "", 1);
    let jobs = [1_009_000, 0].map(|ms| scene.submit(changed(job("alice", 1), |spec| spec.timing.begin_ms = ms)));
    for _ in 0..2 {
        tick(&mut scene);
        assert_eq!(jobs.map(|it| since(&scene, it)), [0, 1_000_000]);
        scene.later(10_000);
    }
}

#[test]
fn a_removed_limit_frees_its_jobs_within_the_budget() {
    let mut scene = multifactor("");
    scene.checks = false;
    set_limit(&mut scene, "alice", LimitKind::MaxJobsAccrue, "", 0);
    let jobs: Vec<u64> = (0..RECORDS_AT_ONCE_MAX + 5).map(|_| scene.submit(job("alice", 1))).collect();
    let without = |scene: &Scene| jobs.iter().filter(|it| since(scene, **it) == 0).count();
    set_limit(&mut scene, "alice", LimitKind::MaxJobsAccrue, "", NO_LIMIT);
    tick(&mut scene);
    assert_eq!(without(&scene), 5);
    scene.lead(Body::ContinueWork(ContinueWork { work: scene.cluster.next_work().unwrap() }));
    assert_eq!((without(&scene), scene.cluster.next_work(), scene.cluster.check()), (0, None, vec![]));
}

#[test]
fn an_update_keeps_the_age_unless_it_brings_the_job_under_a_limit() {
    let mut scene = multifactor("");
    set_qos(
        &mut scene,
        "fast",
        QosSettings { limits: limit(LimitKind::MaxJobsAccrue, "", 0), ..QosSettings::default() },
    );
    let sluid = scene.submit(job("alice", 1));
    scene.later(5_000);
    for (field, expected) in
        [(JobField::Comment, 1_000_000), (JobField::ResetAccrueTime, 1_005_000), (JobField::Qos, 0)]
    {
        assert!(update(&mut scene, ALICE, sluid, &[field], |spec| spec.policy.qos = "fast".into()));
        assert_eq!((since(&scene, sluid), scene.job(sluid).row.eligible_ms), (expected, 1_000_000));
    }
}

#[test]
fn a_user_cannot_raise_the_priority_by_a_site_factor_or_a_foreign_account() {
    let mut scene = multifactor("");
    let sluid = scene.submit(job("alice", 1));
    let change: fn(&mut JobSpec) = |spec| (spec.policy.site_factor, spec.policy.account) = (500, "root".into());
    assert!(!update(&mut scene, ALICE, sluid, &[JobField::Partitions, JobField::Account], change));
    assert!(!update(&mut scene, ALICE, sluid, &[JobField::SiteFactor], change));
    let raised = changed(job("alice", 1), |spec| spec.policy.site_factor = 1);
    assert!(matches!(scene.try_submit(raised), Outcome::Rejected(_)));
    assert!(update(&mut scene, 0, sluid, &[JobField::SiteFactor], change));
    assert_eq!(scene.job(sluid).priority(&scene.cluster.priorities(), scene.now_ms), 500);
}
