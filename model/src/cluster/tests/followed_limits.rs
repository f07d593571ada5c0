//! A waiting job follows the limits from which it has its time limit, and the flags of its QOS.

use muster_proto::durable::{
    FollowLimits, JobField, JobSpec, JobTarget, LimitKind, QosSettings, RequeueJob, UpdateJob, UpdatePartition,
    command::Body,
};

use super::limits::{ENFORCED, flagged, job, limit, schedule, set_limit, set_qos, site, site_with, with_qos};
use crate::accounting::NO_LIMIT;
use crate::cluster::Outcome;
use crate::cluster::testing::*;
use crate::resources::UNLIMITED;
use crate::sched::{Limits, Standing};

fn without_limit(spec: JobSpec) -> JobSpec {
    changed(spec, |spec| spec.timing.time_limit_s = None)
}

fn set_wall(scene: &mut Scene, qos: &str, minutes: u64) {
    let limits = limit(LimitKind::MaxWallPerJob, "", minutes);
    set_qos(scene, qos, QosSettings { limits, ..QosSettings::default() });
}

fn set_max_time(scene: &mut Scene, minutes: &str) {
    let keys = [("maxtime".to_owned(), minutes.to_owned())].into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "debug".into(), keys, ..Default::default() }));
}

/// Does what the leader does after a change. Returns the number of its commands.
fn follow(scene: &mut Scene) -> usize {
    let mut commands = 0;
    let mut rest = Some(0);
    while let Some(after) = rest {
        let outdated = scene.cluster.outdated_jobs(after);
        rest = outdated.rest;
        if !outdated.sluids.is_empty() {
            scene.lead(Body::FollowLimits(FollowLimits { sluids: outdated.sluids }));
            commands += 1;
        }
    }
    commands
}

fn minutes(scene: &Scene, sluid: u64) -> Option<u32> {
    scene.job(sluid).spec().timing.time_limit_s.filter(|seconds| *seconds != UNLIMITED).map(|seconds| seconds / 60)
}

fn update(scene: &mut Scene, sluid: u64, field: JobField, spec: JobSpec) {
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    let update = UpdateJob { target, fields: vec![field.into()], spec: Some(spec), ..UpdateJob::default() };
    scene.client(0, Body::UpdateJob(update));
}

#[test]
fn a_job_without_a_time_limit_starts_after_max_wall_was_lowered() {
    let mut scene = site();
    set_wall(&mut scene, "normal", 60);
    let waits = scene.submit(without_limit(job("alice", 1)));
    set_wall(&mut scene, "normal", 30);
    assert_eq!(schedule(&mut scene), []);
    assert_eq!(follow(&mut scene), 1);
    assert_eq!(schedule(&mut scene), [waits]);
    assert_eq!(minutes(&scene, waits), Some(30));
}

#[test]
fn the_time_limit_follows_the_association_and_the_partition_in_both_directions() {
    let mut scene = site();
    let waits = scene.submit(without_limit(job("alice", 1)));
    let mut seen = Vec::new();
    let mut look = |scene: &mut Scene| {
        follow(scene);
        seen.push(minutes(scene, waits));
    };
    set_limit(&mut scene, "physics", LimitKind::MaxWallPerJob, "", 40);
    look(&mut scene);
    set_max_time(&mut scene, "20");
    look(&mut scene);
    set_qos(&mut scene, "normal", flagged("PartitionTimeLimit"));
    look(&mut scene);
    set_limit(&mut scene, "physics", LimitKind::MaxWallPerJob, "", NO_LIMIT);
    look(&mut scene);
    set_max_time(&mut scene, "INFINITE");
    look(&mut scene);
    assert_eq!(seen, [Some(40), Some(20), Some(40), Some(20), None]);
}

#[test]
fn a_limit_that_was_named_or_is_a_default_time_stays_and_so_does_that_of_a_running_job() {
    let mut scene = site();
    set_wall(&mut scene, "normal", 60);
    let runs = scene.submit(without_limit(job("alice", 1)));
    assert_eq!(schedule(&mut scene), [runs]);
    let named = scene.submit(job("alice", 1));
    let of_default = scene.submit(changed(without_limit(job("alice", 1)), |it| it.policy.partitions = "short".into()));
    let updated = scene.submit(without_limit(job("alice", 1)));
    update(&mut scene, updated, JobField::TimeLimit, changed(batch(), |it| it.timing.time_limit_s = Some(3_000)));
    set_wall(&mut scene, "normal", 5);
    assert_eq!(follow(&mut scene), 0);
    let limits = [runs, named, of_default, updated].map(|sluid| minutes(&scene, sluid));
    assert_eq!(limits, [Some(60), Some(10), Some(10), Some(50)]);
}

#[test]
fn a_requeue_and_another_qos_give_the_present_limit_at_once() {
    let mut scene = site();
    set_wall(&mut scene, "normal", 60);
    set_wall(&mut scene, "fast", 15);
    let sluid = scene.submit(changed(without_limit(job("alice", 1)), |spec| spec.requeue = Some(true)));
    assert_eq!(schedule(&mut scene), [sluid]);
    scene.prepare_all();
    set_wall(&mut scene, "normal", 30);
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    scene.client(0, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    scene.released(sluid, 0);
    assert_eq!(minutes(&scene, sluid), Some(30));
    update(&mut scene, sluid, JobField::Qos, with_qos(batch(), "fast"));
    assert_eq!(minutes(&scene, sluid), Some(15));
}

#[test]
fn a_job_above_max_time_starts_when_its_qos_gets_the_flag() {
    let mut scene = site();
    let waits = scene.submit(job("alice", 1));
    set_max_time(&mut scene, "5");
    assert_eq!(schedule(&mut scene), []);
    set_qos(&mut scene, "normal", flagged("PartitionTimeLimit"));
    follow(&mut scene);
    assert_eq!(schedule(&mut scene), [waits]);
}

#[test]
fn the_leader_notices_a_limit_that_was_changed_and_changed_back() {
    let mut scene = site_with(&format!("{ENFORCED}{CONF}"));
    set_wall(&mut scene, "normal", 60);
    let before = scene.cluster.limit_sources();
    set_wall(&mut scene, "normal", 90);
    set_wall(&mut scene, "normal", 60);
    assert!(before != scene.cluster.limit_sources());
}

#[test]
fn more_jobs_than_one_command_takes_all_follow() {
    let mut scene = site_with(&format!("{ENFORCED}{CONF}"));
    scene.checks = false;
    let all: Vec<u64> = (0..2_500).map(|_| scene.submit(without_limit(job("alice", 1)))).collect();
    let before = scene.cluster.limit_sources();
    set_qos(&mut scene, "normal", QosSettings { limits: limit(LimitKind::MaxJobs, "", 7), ..QosSettings::default() });
    assert!(before == scene.cluster.limit_sources());
    set_wall(&mut scene, "normal", 30);
    assert!(before != scene.cluster.limit_sources());
    assert_eq!(follow(&mut scene), 3);
    assert!(all.iter().all(|sluid| minutes(&scene, *sluid) == Some(30)));
}

#[test]
fn a_job_that_a_change_lets_start_gets_the_new_limit_before_the_leader_has_looked() {
    let mut scene = site();
    let waits = scene.submit(without_limit(job("alice", 1)));
    set_wall(&mut scene, "normal", 1);
    follow(&mut scene);
    set_wall(&mut scene, "normal", 60);
    let plan = Standing::of(&scene.cluster).plan(&Limits::default());
    assert!(matches!(scene.lead(Body::CommitPlan(plan)), Outcome::Planned { accepted: 0, .. }));
    assert_eq!(schedule(&mut scene), [waits]);
    assert_eq!(minutes(&scene, waits), Some(60));
}

#[test]
fn a_limit_of_zero_holds_a_job_back_and_does_not_end_it() {
    let mut scene = site();
    set_max_time(&mut scene, "120");
    let waits = scene.submit(without_limit(job("alice", 1)));
    set_max_time(&mut scene, "0");
    follow(&mut scene);
    assert_eq!(schedule(&mut scene), []);
    assert_eq!(minutes(&scene, waits), Some(120));
}

#[test]
fn a_job_for_two_partitions_gets_the_limit_of_the_one_in_which_it_starts() {
    let mut scene = site_with(&format!("{ENFORCED}{CONF}PartitionName=long Nodes=n[3-4] MaxTime=100\n"));
    set_max_time(&mut scene, "1");
    let of_two = changed(without_limit(job("alice", 1)), |spec| spec.policy.partitions = "debug,long".to_owned());
    let in_first = scene.submit(of_two.clone());
    assert_eq!(schedule(&mut scene), [in_first]);
    let keys = [("state".to_owned(), "down".to_owned())].into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "debug".into(), keys, ..Default::default() }));
    let in_second = scene.submit(of_two.clone());
    assert_eq!(schedule(&mut scene), [in_second]);
    set_wall(&mut scene, "normal", 60);
    let under_wall = scene.submit(of_two);
    assert_eq!(schedule(&mut scene), [under_wall]);
    assert_eq!([in_first, in_second, under_wall].map(|sluid| minutes(&scene, sluid)), [Some(1), Some(100), Some(60)]);
}
