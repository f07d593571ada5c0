//! An operator's update is an exception to the limits for one job. Its user cannot make or widen one.

use muster_proto::durable::{
    AssociationSettings, Granted, JobField, JobSpec, JobTarget, LimitKind, NameChanges, RequeueJob, Sharing, UpdateJob,
    command::Body,
};

use super::accounting::texts;
use super::limits::{job, schedule, set, set_limit, site, with_qos};
use crate::cluster::Outcome;
use crate::cluster::testing::*;

fn target(sluid: u64) -> Option<JobTarget> {
    Some(JobTarget { sluid, ..JobTarget::default() })
}

fn update(scene: &mut Scene, user: u32, sluid: u64, field: JobField, spec: JobSpec) -> bool {
    let update =
        UpdateJob { target: target(sluid), fields: vec![field.into()], spec: Some(spec), ..Default::default() };
    matches!(scene.client(user, Body::UpdateJob(update)), Outcome::Done(_))
}

fn lasting(minutes: u32) -> JobSpec {
    changed(job("alice", 1), |spec| spec.timing.time_limit_s = Some(minutes * 60))
}

#[test]
fn a_time_limit_of_an_operator_holds_against_max_wall_and_max_time() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::MaxWallPerJob, "", 20);
    let in_short = || changed(lasting(10), |spec| spec.policy.partitions = "short".to_owned());
    let [widened, in_debug, granted] = [lasting(10), lasting(10), in_short()].map(|spec| scene.submit(spec));
    assert!(update(&mut scene, 0, in_debug, JobField::TimeLimit, lasting(100)));
    assert!(update(&mut scene, 0, granted, JobField::TimeLimit, lasting(100)));
    assert!(update(&mut scene, 0, widened, JobField::TimeLimit, lasting(100)));
    assert!(update(&mut scene, ALICE, widened, JobField::TimeLimit, lasting(200)));
    assert_eq!(schedule(&mut scene), [in_debug, granted]);
}

#[test]
fn a_job_that_was_extended_runs_again_after_a_requeue() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::MaxWallPerJob, "", 20);
    let sluid = scene.submit(changed(lasting(10), |spec| spec.requeue = Some(true)));
    assert_eq!(schedule(&mut scene), [sluid]);
    scene.prepare_all();
    assert!(update(&mut scene, 0, sluid, JobField::TimeLimit, lasting(100)));
    scene.client(0, Body::RequeueJob(RequeueJob { target: target(sluid), ..RequeueJob::default() }));
    scene.released(sluid, 0);
    scene.later(200_000);
    scene.lead(Body::PurgeRequests(Default::default()));
    assert_eq!(schedule(&mut scene), [sluid]);
}

#[test]
fn a_size_of_an_operator_holds_against_the_limit_for_one_job_and_not_that_of_the_group() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::MaxTresPerJob, "cpu", 1);
    set_limit(&mut scene, "physics", LimitKind::GrpTres, "cpu", 3);
    let jobs = [(); 2].map(|()| scene.submit(job("alice", 1)));
    for sluid in jobs {
        assert!(update(&mut scene, 0, sluid, JobField::Tasks, job("alice", 2)));
    }
    assert_eq!(schedule(&mut scene), [jobs[0]]);
}

#[test]
fn a_grant_covers_only_the_resource_that_the_operator_has_set() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::MaxTresPerJob, "cpu", 1);
    set_limit(&mut scene, "physics", LimitKind::MaxTresPerJob, "mem", 250);
    let with_memory = |mib| changed(batch(), |spec| spec.request.mem_per_cpu_mib = Some(mib));
    let [too_wide, too_large, granted] = [2, 1, 1].map(|tasks| scene.submit(job("alice", tasks)));
    assert!(update(&mut scene, 0, too_wide, JobField::Memory, with_memory(50)));
    assert!(update(&mut scene, 0, too_large, JobField::Tasks, job("alice", 3)));
    assert!(update(&mut scene, 0, granted, JobField::Memory, with_memory(300)));
    assert_eq!(schedule(&mut scene), [granted]);
}

#[test]
fn an_owner_cannot_turn_granted_cpus_into_whole_nodes() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::MaxTresPerJob, "cpu", 1);
    let [widened, renamed] = [(); 2].map(|()| scene.submit(job("alice", 1)));
    for sluid in [widened, renamed] {
        assert!(update(&mut scene, 0, sluid, JobField::Tasks, job("alice", 2)));
    }
    let exclusive = changed(batch(), |spec| spec.request.set_sharing(Sharing::Exclusive));
    assert!(update(&mut scene, ALICE, widened, JobField::Sharing, exclusive));
    assert!(update(&mut scene, ALICE, renamed, JobField::Name, batch()));
    assert_eq!(schedule(&mut scene), [renamed]);
}

#[test]
fn only_an_operator_gives_a_job_a_qos_that_its_user_lacks() {
    let mut scene = site();
    let qos = Some(NameChanges { replace: true, add: texts("normal"), ..NameChanges::default() });
    set(&mut scene, "physics", AssociationSettings { qos, ..AssociationSettings::default() });
    let all = Some(Granted { time: true, cpus: true, memory: true, qos: true });
    let claimed = changed(with_qos(job("alice", 1), "fast"), |spec| spec.policy.granted = all);
    assert!(matches!(scene.try_submit(claimed), Outcome::Rejected(_)));
    let sluid = scene.submit(job("alice", 1));
    assert!(!update(&mut scene, ALICE, sluid, JobField::Qos, with_qos(batch(), "fast")));
    assert!(update(&mut scene, 0, sluid, JobField::Qos, with_qos(batch(), "fast")));
    assert_eq!(schedule(&mut scene), [sluid]);
}
