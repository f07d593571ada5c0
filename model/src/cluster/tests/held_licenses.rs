//! P4: a license is free only when no process of its job is left.

use muster_dialect::state::Reason;
use muster_proto::durable::{JobField, JobSpec, JobTarget, QosSettings, RequeueJob, UpdateJob, command::Body};

use super::preemption::{job, schedule, site_with};
use crate::cluster::testing::*;

fn licensed(qos: &str, nodes: &str, licenses: &str) -> JobSpec {
    changed(job(qos, 1), |spec| {
        spec.request.required_nodes = nodes.to_owned();
        spec.request.licenses = licenses.to_owned();
    })
}

fn start(scene: &mut Scene, spec: JobSpec) -> u64 {
    let sluid = scene.submit(spec);
    schedule(scene);
    assert_eq!(scene.long_state(sluid), "RUNNING");
    sluid
}

fn target(sluid: u64) -> Option<JobTarget> {
    Some(JobTarget { sluid, ..JobTarget::default() })
}

fn cancel(scene: &mut Scene, sluid: u64) {
    scene.cancel(ALICE, scene.job(sluid).row.job_id);
}

fn requeue(scene: &mut Scene, sluid: u64) {
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target: target(sluid), ..RequeueJob::default() }));
}

fn exit(scene: &mut Scene, sluid: u64) {
    scene.exit(sluid, 0, BATCH, 0);
}

fn requeue_without_licenses(scene: &mut Scene, sluid: u64) {
    requeue(scene, sluid);
    let fields = vec![JobField::Licenses.into()];
    let update = UpdateJob { target: target(sluid), fields, spec: Some(JobSpec::default()), ..UpdateJob::default() };
    scene.client(0, Body::UpdateJob(update));
}

#[test]
fn the_next_job_gets_the_license_when_the_node_has_released_the_run() {
    for end in [cancel, requeue, exit, requeue_without_licenses] {
        let mut scene = site_with("", QosSettings::default());
        let first = start(&mut scene, licensed("normal", "n1", "matlab:2"));
        let next = scene.submit(licensed("normal", "n2", "matlab"));
        end(&mut scene, first);
        assert_eq!(scene.long_state(first), "COMPLETING");
        schedule(&mut scene);
        assert_eq!((scene.long_state(next), scene.job(next).reason()), ("PENDING", Reason::Licenses));
        assert!(scene.place(next, &[(1, 1)]).is_err(), "apply checks it too");
        assert_eq!(scene.reloaded().jobs.licenses_used()["matlab"], 2);

        scene.released(first, 0);
        schedule(&mut scene);
        assert_eq!(scene.long_state(next), "RUNNING");
    }
}

#[test]
fn a_job_on_a_lost_node_keeps_its_license_and_other_jobs_run_meanwhile() {
    let mut scene = site_with("", QosSettings::default());
    start(&mut scene, licensed("normal", "n1", "matlab:2"));
    let next = scene.submit(licensed("normal", "n2", "matlab"));
    scene.lose(0);
    scene.later(600_000);
    start(&mut scene, licensed("normal", "n2", ""));
    assert_eq!(scene.long_state(next), "PENDING");
    assert!(scene.cluster.awaits_proof_for_licenses(scene.job(next)));

    scene.register(0, "boot-2", 1);
    assert!(!scene.cluster.awaits_proof_for_licenses(scene.job(next)));
    assert_eq!(scene.cluster.jobs.licenses_used().get("matlab"), None);
}

#[test]
fn no_job_is_preempted_for_a_license_that_is_about_to_be_returned() {
    let mut scene = site_with("PreemptParameters=reclaim_licenses", QosSettings::default());
    let ending = start(&mut scene, licensed("normal", "n1", "matlab"));
    let low = start(&mut scene, licensed("low", "n2", "matlab"));
    cancel(&mut scene, ending);
    scene.submit(licensed("high", "n3", "matlab"));
    assert_eq!(schedule(&mut scene), [0; 0]);

    // The cancelled job hangs.
    scene.later(300_000);
    assert_eq!(schedule(&mut scene), [low]);
    assert_eq!(schedule(&mut scene), [0; 0]);
}
