//! Pauses between restarts, avoided nodes, and the priority of a restart.

use muster_dialect::state::{JobState, Reason};
use muster_dialect::step::LOGIN_FAILED;
use muster_proto::durable::{JobTarget, RecordRefused, RequeueJob};

use super::*;

/// The tasks on this node fail first, and then the script.
fn fail_on(site: &mut Site, sluid: u64, node: u32) {
    let step = site.srun(sluid);
    site.scene.exit(sluid, node, step, FAILED);
    site.finish(sluid, FAILED);
}

#[test]
fn a_job_that_keeps_failing_tries_for_an_hour_and_keeps_its_nodes_meanwhile() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(NODES));
    site.start(small());
    site.scene.later(600_000);
    site.finish(sluid, FAILED);
    let mut pauses_s = Vec::new();
    while !site.scene.job(sluid).is_held() {
        pauses_s.push(site.sit_out_pause(sluid));
        assert_eq!(site.nodes_of(sluid).len(), 6, "after {pauses_s:?}");
        site.finish(sluid, FAILED);
    }
    assert_eq!(pauses_s[..11], [0, 0, 2, 4, 8, 16, 32, 64, 128, 256, 300]);
    assert_eq!((pauses_s.iter().sum::<u64>(), site.scene.job(sluid).reason()), (3_810, Reason::JobHoldMaxRequeue));
}

#[test]
fn a_job_keeps_a_replacement_for_a_node_that_is_drained_during_its_pause() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(NODES - 1));
    site.finish(sluid, FAILED);
    site.finish(sluid, FAILED);
    site.set_state(0, "DRAIN");
    site.start(plain(1));
    assert_eq!(site.sit_out_pause(sluid), 2);
    assert_eq!(site.nodes_of(sluid), [1, 2, 3, 4, 5]);
}

#[test]
fn a_failed_login_is_tried_again_after_pauses_and_blames_no_node() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(1));
    for expected_s in [0, 2, 4, 8, 16, 32, 64] {
        let node = site.nodes_of(sluid)[0];
        let attempt = site.scene.job(sluid).newest_attempt().unwrap().number;
        let epoch = site.scene.cluster.nodes.get(node).unwrap().row.epoch;
        let why = LOGIN_FAILED.to_owned();
        site.scene.node(Body::RecordRefused(RecordRefused { sluid, attempt, node, epoch, why, ..Default::default() }));
        assert_eq!(site.interruption(sluid).map(Interruption::kind), Some(FaultKind::Exit));
        site.scene.exit(sluid, node, BATCH, FAILED);
        site.release(sluid, &[node]);
        assert_eq!(site.sit_out_pause(sluid), expected_s);
    }
    assert_eq!(site.scene.long_state(sluid), "RUNNING");
}

#[test]
fn a_long_run_ends_the_pauses() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(1));
    for run_ms in [0, 0, 0, 600_000] {
        site.sit_out_pause(sluid);
        site.scene.later(run_ms);
        site.finish(sluid, FAILED);
    }
    assert_eq!(site.scene.long_state(sluid), "RUNNING");
}

#[test]
fn a_job_takes_its_avoided_node_again_and_preempts_nobody_for_another() {
    let mut site = Site::new("PreemptType=preempt/partition_prio\nPreemptMode=CANCEL");
    let sluid = site.start(resuming(2));
    let other = site.start(changed(plain(4), |spec| spec.policy.partitions = "low".into()));
    fail_on(&mut site, sluid, 0);
    fail_on(&mut site, sluid, 0);
    site.sit_out_pause(sluid);
    assert_eq!((site.nodes_of(sluid), site.scene.long_state(other)), (vec![0, 1], "RUNNING"));
}

#[test]
fn a_node_that_becomes_free_during_the_pause_replaces_the_avoided_one() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(5));
    let other = site.start(small());
    let waiting = site.start(small());
    fail_on(&mut site, sluid, 0);
    fail_on(&mut site, sluid, 0);
    site.finish(other, 0);
    site.sit_out_pause(sluid);
    assert_eq!((site.nodes_of(sluid), site.nodes_of(waiting)), (vec![1, 2, 3, 4, 5], vec![0]));
}

#[test]
fn a_failure_that_follows_the_job_blames_no_node() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(2));
    fail_on(&mut site, sluid, 0);
    fail_on(&mut site, sluid, 0);
    site.sit_out_pause(sluid);
    assert_eq!(site.scene.job(sluid).avoided_nodes(), [0]);
    fail_on(&mut site, sluid, 1);
    assert_eq!(site.scene.job(sluid).avoided_nodes(), [0; 0]);
}

#[test]
fn the_priority_of_a_restart_ends_with_the_start() {
    let mut site = Site::new("PreemptType=preempt/partition_prio\nPreemptMode=CANCEL");
    let sluid = site.start(resuming(2));
    let own = site.scene.job(sluid).newest_attempt().unwrap().priority.unwrap();
    site.finish(sluid, FAILED);
    let job = site.scene.job(sluid);
    assert_eq!((job.row.expediting, job.running_attempt().unwrap().priority), (false, Some(own)));
}

#[test]
fn a_user_cannot_earn_that_priority_by_requeueing_a_job_that_had_a_fault() {
    let mut site = Site::new("");
    let sluid = site.start(expedited(NODES));
    site.set_state(5, "DOWN");
    site.release(sluid, &[0, 1, 2, 3, 4, 5]);
    assert!(site.scene.job(sluid).row.expediting);

    let failed = site.scene.submit(JobSpec { max_restarts: Some(0), ..resuming(1) });
    site.scene.cancel(ALICE, site.scene.job(sluid).row.job_id);
    site.schedule();
    site.finish(failed, FAILED);
    let target = Some(JobTarget { sluid: failed, ..JobTarget::default() });
    site.scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    assert_eq!((site.scene.job(failed).state(), site.scene.job(failed).row.expediting), (JobState::Pending, false));
}

#[test]
fn a_job_that_may_come_back_is_listed_as_running_until_it_is_cancelled() {
    let mut site = Site::new("");
    let sluid = site.start(plain(2));
    let listed = |site: &Site| site.scene.cluster.jobs.get(sluid).unwrap().clone().into_listed().state();
    site.srun(sluid);
    site.scene.exit(sluid, 0, BATCH, FAILED);
    site.release(sluid, &[0]);
    assert_eq!(listed(&site), JobState::Running);
    assert!(matches!(site.scene.cancel(ALICE, site.scene.job(sluid).row.job_id), Outcome::Done(_)));
    site.scene.lose(1);
    site.confirm_dead(1);
    assert_eq!(listed(&site), JobState::Cancelled);
}

#[test]
fn the_failed_login_of_an_expedited_job_is_no_fault_of_its_node() {
    let mut site = Site::new("");
    let sluid = site.start(expedited(1));
    let node = site.nodes_of(sluid)[0];
    let epoch = site.scene.cluster.nodes.get(node).unwrap().row.epoch;
    let why = LOGIN_FAILED.to_owned();
    site.scene.node(Body::RecordRefused(RecordRefused { sluid, attempt: 1, node, epoch, why, ..Default::default() }));
    assert_eq!(site.interruption(sluid), None);
    assert!(site.scene.job(sluid).is_held());
}

#[test]
fn an_expedited_job_is_held_after_an_exit_code_of_its_own() {
    for (wait_status, state) in [(FAILED, "REQUEUE_HOLD"), (9, "FAILED"), (0, "COMPLETED")] {
        let mut site = Site::new("");
        let sluid = site.start(expedited(2));
        site.finish(sluid, wait_status);
        assert_eq!(site.scene.long_state(sluid), state);
    }
}

#[test]
fn only_an_expedited_job_has_no_delay_after_scontrol_requeue() {
    for (spec, state) in [(expedited(1), "RUNNING"), (plain(1), "PENDING")] {
        let mut site = Site::new("");
        let sluid = site.start(spec);
        let target = Some(JobTarget { sluid, ..JobTarget::default() });
        site.scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
        site.release(sluid, &[0]);
        assert_eq!(site.scene.long_state(sluid), state);
    }
}
