//! P12: each rule holds still when it should, and acts otherwise.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::set_automation::Change;
use muster_proto::durable::{
    AutomaticRule, CancelJobs, EndHungJob, ExpireJobs, JobTarget, RecordNodeHealth, RecordRestraint, Restraint,
    SetAutomation, Suspicion, ThawAttempt, WarnSignal,
};

use super::*;

const PREEMPTION: &str = "PreemptType=preempt/partition_prio\nPreemptMode=CANCEL";

fn set(site: &mut Site, uid: u32, change: Change) -> Outcome {
    site.scene.client(uid, Body::SetAutomation(SetAutomation { change: Some(change) }))
}

fn newest_restraint(site: &Site) -> Restraint {
    site.scene.cluster.automation().decisions.last().unwrap().restraint()
}

/// The script exits with 1, and the epilog fails on all nodes.
pub(super) fn fail_all_epilogs(site: &mut Site, sluid: u64) {
    let nodes = site.nodes_of(sluid);
    site.scene.exit(sluid, nodes[0], BATCH, FAILED);
    for node in nodes {
        site.fail_epilog(sluid, node);
    }
    site.schedule();
}

fn fail_all_prologs(site: &mut Site, sluid: u64) {
    for node in site.nodes_of(sluid) {
        site.scene.refused(sluid, node, true);
    }
    site.schedule();
}

#[test]
fn a_pause_stops_losses_hangs_and_moves_until_its_end() {
    let mut site = Site::new("");
    let sluid = site.start(JobSpec { hang_timeout_s: 60, ..resuming(2) });
    assert!(matches!(set(&mut site, ALICE, Change::Pause(String::new())), Outcome::Rejected(_)));
    set(&mut site, 0, Change::Pause("new switch".into()));
    site.scene.later(60_000);
    site.scene.lose(0);
    site.scene.lead(Body::EndHungJob(EndHungJob { sluid, attempt: 1, quiet_ms: 60_000 }));
    site.set_state(1, "FAIL");
    site.schedule();
    assert_eq!((site.nodes_of(sluid), newest_restraint(&site)), (vec![0, 1], Restraint::Paused));
    assert_eq!(site.scene.reloaded().automation(), site.scene.cluster.automation());

    set(&mut site, 0, Change::Resume(true));
    site.schedule();
    site.release(sluid, &[0, 1]);
    assert_eq!((site.nodes_of(sluid), newest_restraint(&site)), (vec![0, 2], Restraint::None));
}

#[test]
fn a_rule_that_only_reports_leaves_the_others_alone() {
    let mut site = Site::new("");
    let sluid = site.start(JobSpec { hang_timeout_s: 60, ..plain(1) });
    set(&mut site, 0, Change::ReportOnly(AutomaticRule::Hang.into()));
    site.scene.later(60_000);
    site.scene.lead(Body::EndHungJob(EndHungJob { sluid, attempt: 1, quiet_ms: 60_000 }));
    assert_eq!((site.nodes_of(sluid), newest_restraint(&site)), (vec![0], Restraint::ReportOnly));
    site.scene.lose(0);
    assert_eq!(site.nodes_of(sluid), [0; 0]);
}

#[test]
fn a_wide_outage_adds_only_a_few_records() {
    let mut site = Site::new("");
    for number in 0..40 {
        let suspicion = Suspicion::of_node(AutomaticRule::EarlyLoss, &format!("n{}", number / 2)).among(20);
        site.scene.lead(Body::RecordRestraint(RecordRestraint { suspicion }));
    }
    let names = Vec::from_iter(site.scene.cluster.automation().decisions.iter().map(|it| &*it.suspicion.node));
    assert_eq!(names, ["n0", "n1", "n2", "n3", "n4", "n5", "n6", "n7"]);
}

#[test]
fn a_failing_epilog_that_follows_a_job_drains_each_node() {
    for (spec, reason) in [(expedited(1), Reason::JobHoldMaxRequeue), (resuming(1), Reason::None)] {
        let mut site = Site::new("");
        let sluid = site.start(spec);
        fail_all_epilogs(&mut site, sluid);
        fail_all_epilogs(&mut site, sluid);
        assert_eq!((site.drained(), newest_restraint(&site)), (vec![0, 1], Restraint::None));
        assert_eq!(site.scene.job(sluid).reason(), reason);
    }
}

#[test]
fn failing_epilogs_after_long_runs_are_faults_of_their_nodes() {
    let mut site = Site::new("");
    let sluid = site.start(expedited(1));
    for _ in 0..2 {
        site.scene.later(3_600_000);
        fail_all_epilogs(&mut site, sluid);
    }
    assert_eq!((site.drained(), site.nodes_of(sluid)), (vec![0, 1], vec![2]));
}

#[test]
fn a_failed_health_check_does_not_lift_the_bound_of_a_job() {
    let mut site = Site::new("");
    let report = |site: &mut Site, problem: &str| {
        for node in 0..NODES {
            let epoch = site.scene.cluster.nodes.get(node).unwrap().row.epoch;
            let health = RecordNodeHealth { node, epoch, problem: problem.into(), ..Default::default() };
            site.scene.lead(Body::RecordNodeHealth(health));
        }
    };
    let wide = site.start(plain(NODES));
    report(&mut site, "the disk is full");
    fail_all_prologs(&mut site, wide);
    report(&mut site, "");
    assert_eq!(site.drained(), [0, 1, 2]);
}

#[test]
fn failed_epilogs_drain_all_their_nodes() {
    let mut site = Site::new("");
    for nodes in [NODES - 1, 1] {
        let sluid = site.start(plain(nodes));
        fail_all_epilogs(&mut site, sluid);
    }
    assert_eq!(site.drained(), Vec::from_iter(0..NODES));
}

#[test]
fn the_prologs_of_one_job_or_user_drain_three_nodes_and_those_of_another_user_the_next() {
    let mut site = Site::new("");
    let wide = site.start(plain(5));
    fail_all_prologs(&mut site, wide);
    assert_eq!((site.drained(), newest_restraint(&site)), (vec![0, 1, 2], Restraint::JobBound));
    let next = site.start(plain(1));
    fail_all_prologs(&mut site, next);
    assert_eq!((site.drained().len(), newest_restraint(&site)), (3, Restraint::UserBound));
    let of_bob = site.start(changed(plain(1), |spec| spec.identity.uid = BOB));
    fail_all_prologs(&mut site, of_bob);
    assert_eq!(site.drained().len(), 4);
}

#[test]
fn a_run_that_ends_through_the_signal_of_scancel_does_not_restart_unless_it_had_gone_on() {
    for (signal, later_ms, restarts) in [(15, 60_000, false), (9, 0, false), (10, 0, true), (15, 3_600_000, true)] {
        let mut site = Site::new("");
        let sluid = site.start(resuming(1));
        let targets = vec![JobTarget { job_id: site.scene.job(sluid).row.job_id, ..JobTarget::default() }];
        site.scene.client(ALICE, Body::CancelJobs(CancelJobs { targets, signal, full: true, ..Default::default() }));
        site.scene.later(later_ms);
        site.finish(sluid, FAILED);
        assert_eq!(site.scene.job(sluid).state() != JobState::Failed, restarts, "signal {signal}");
    }
}

#[test]
fn a_run_restarts_if_the_signal_has_reached_no_step_or_its_node_fails() {
    for (full, state) in [(false, "UNDRAIN"), (true, "FAIL")] {
        let mut site = Site::new("");
        let sluid = site.start(resuming(1));
        site.set_state(0, state);
        let targets = vec![JobTarget { job_id: site.scene.job(sluid).row.job_id, ..JobTarget::default() }];
        site.scene.client(ALICE, Body::CancelJobs(CancelJobs { targets, signal: 15, full, ..Default::default() }));
        site.finish(sluid, FAILED);
        assert_ne!(site.scene.job(sluid).state(), JobState::Failed, "{state}");
    }
}

#[test]
fn a_job_that_a_plugin_refuses_on_every_node_is_held_after_six_attempts() {
    let mut site = Site::new("");
    let sluid = site.start(plain(1));
    for _ in 0..6 {
        let node = site.nodes_of(sluid)[0];
        site.scene.not_started(sluid, node, BATCH, PLUGIN_FAILED);
        site.release(sluid, &[node]);
        site.scene.later(180_000);
        site.schedule();
    }
    assert!(site.scene.job(sluid).is_held(), "the job would start again");
    assert_eq!(site.drained().len(), 3);
}

#[test]
fn a_move_is_called_off_after_its_signal_if_the_node_is_resumed_or_the_rules_are_paused() {
    for is_paused in [false, true] {
        let mut site = Site::new("");
        let warn = Some(WarnSignal { signal: 10, seconds_before: 30, batch_only: true });
        let sluid = site.start(changed(resuming(1), |spec| spec.timing.warn = warn));
        site.set_state(0, "FAIL");
        site.schedule();
        if is_paused {
            set(&mut site, 0, Change::Pause(String::new()));
        } else {
            site.set_state(0, "RESUME");
        }
        site.scene.later(30_000);
        assert_eq!(site.scene.cluster.due(site.scene.now_ms, 9), [sluid]);
        site.scene.lead(Body::ExpireJobs(ExpireJobs { sluids: vec![sluid], ..Default::default() }));
        assert_eq!(site.scene.long_state(sluid), "RUNNING");
        assert!(site.scene.cluster.due(site.scene.now_ms, 9).is_empty());
    }
}

#[test]
fn a_longer_freeze_counts_although_another_node_has_reported_first() {
    let mut site = Site::new("");
    let sluid = site.start(plain(2));
    let asked_s = site.scene.job(sluid).time_limit_s().unwrap();
    site.scene.later(600_000);
    for (node, frozen_ms) in [(0, 10_000), (1, 170_000)] {
        let epoch = site.scene.cluster.nodes.get(node).unwrap().row.epoch;
        site.scene.lead(Body::ThawAttempt(ThawAttempt { sluid, attempt: 1, node, epoch, frozen_ms }));
    }
    assert_eq!(site.scene.job(sluid).time_limit_s(), Some(asked_s + 180));
}

#[test]
fn a_shortened_time_limit_gets_a_freeze_back_once_for_all_nodes() {
    let mut site = Site::new("");
    let deadline_ms = site.scene.now_ms + 3_600_000;
    let sluid = site.start(changed(plain(3), |spec| {
        spec.timing.time_min_s = 60;
        spec.timing.deadline_ms = deadline_ms;
    }));
    let shortened_s = site.scene.job(sluid).time_limit_s().unwrap();
    assert!(shortened_s <= 3_600);
    site.scene.later(600_000);
    for node in 0..3 {
        let epoch = site.scene.cluster.nodes.get(node).unwrap().row.epoch;
        site.scene.lead(Body::ThawAttempt(ThawAttempt { sluid, attempt: 1, node, epoch, frozen_ms: 170_000 }));
    }
    assert_eq!(site.scene.job(sluid).time_limit_s(), Some(shortened_s + 180));
}

#[test]
fn a_job_that_has_never_run_for_long_gives_its_nodes_up_in_long_pauses() {
    for (first_run_ms, state) in [(0, "RUNNING"), (3_600_000, "PENDING")] {
        let mut site = Site::new("");
        let sluid = site.start(resuming(NODES));
        let other = site.start(plain(1));
        site.scene.later(first_run_ms);
        for _ in 0..9 {
            if site.scene.long_state(sluid) == "RUNNING" {
                site.finish(sluid, FAILED);
                site.sit_out_pause(sluid);
            }
        }
        assert_eq!(site.scene.long_state(other), state);
    }
}

#[test]
fn a_job_that_breaks_a_gpu_wherever_it_runs_is_held_after_two_nodes() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(1));
    for node in 0..2 {
        site.fail_gpu(node);
        site.finish(sluid, FAILED);
    }
    assert_eq!(site.scene.job(sluid).reason(), Reason::JobHoldMaxRequeue);
}

#[test]
fn nothing_is_ended_or_preempted_for_a_job_that_could_not_start_again() {
    let without_restarts = JobSpec { max_restarts: Some(0), ..resuming(1) };
    let deadline_ms = Site::new("").scene.now_ms + 86_500_000;
    let near_deadline = changed(resuming(1), |spec| spec.timing.deadline_ms = deadline_ms);
    for (spec, state) in [(without_restarts, "RUNNING"), (near_deadline, "RUNNING"), (resuming(1), "COMPLETING")] {
        let mut site = Site::new(PREEMPTION);
        let sluid = site.start(spec);
        let other = site.start(changed(plain(5), |spec| spec.policy.partitions = "low".into()));
        site.scene.later(3_600_000);
        site.set_state(0, "FAIL");
        site.schedule();
        assert_eq!((site.nodes_of(sluid), site.scene.long_state(other)), (vec![0], state));
    }
}

#[test]
fn a_job_that_has_shrunk_moves_only_if_its_first_size_is_free() {
    for (size, state) in [(5, "RUNNING"), (3, "COMPLETING")] {
        let mut site = Site::new("");
        let sluid = site.start(JobSpec { no_kill: true, ..resuming(size) });
        site.scene.lose(1);
        site.confirm_dead(1);
        site.set_state(2, "FAIL");
        site.schedule();
        assert_eq!(site.scene.long_state(sluid), state, "with {size} nodes");
    }
}

#[test]
fn when_many_nodes_fail_at_once_jobs_move_only_after_the_window() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(1));
    for node in 0..4 {
        site.set_state(node, "FAIL");
    }
    site.schedule();
    assert_eq!(site.nodes_of(sluid), [0]);
    site.scene.later(600_000);
    site.schedule();
    assert_eq!(site.scene.long_state(sluid), "COMPLETING");
}

#[test]
fn no_job_moves_while_many_failing_nodes_are_resumed_one_after_the_other() {
    let mut site = Site::new("");
    let sluid = site.start(resuming(1));
    for node in 0..4 {
        site.set_state(node, "FAIL");
    }
    for node in (0..4).rev() {
        site.set_state(node, "RESUME");
        site.schedule();
        assert_eq!(site.nodes_of(sluid), [0]);
    }
}

#[test]
fn a_frozen_attempt_gets_its_time_back_once_and_is_never_thawed_after_its_node_was_lost() {
    let mut site = Site::new("");
    let sluid = site.start(plain(2));
    let thaw = |site: &mut Site, node| {
        let epoch = site.scene.cluster.nodes.get(node).unwrap().row.epoch;
        let command = ThawAttempt { sluid, attempt: 1, node, epoch, frozen_ms: 270_000 };
        matches!(site.scene.lead(Body::ThawAttempt(command)), Outcome::Done(_))
    };
    site.scene.later(900_000);
    assert!(thaw(&mut site, 0) && thaw(&mut site, 1) && thaw(&mut site, 0));
    assert_eq!(site.scene.job(sluid).time_limit_s(), Some(86_400 + 300));
    site.scene.lose(1);
    assert!(!thaw(&mut site, 1), "a lost attempt was thawed");
    site.confirm_dead(1);
    site.release(sluid, &[0]);
    assert_eq!(site.scene.job(sluid).time_limit_s(), Some(86_400), "the next run has the usual limit");
}
