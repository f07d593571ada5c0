//! The result and the charge of a run whose nodes were silent. `SlurmdTimeout` is 300 s.

use muster_proto::durable::{
    EndAllocation, ExpireJobs, JobKind, JobSpec, LimitKind, NameListChange, PutReservation, SuspectNode, UpdateNode,
    command::Body,
};

use super::accounting::{account, change, users};
use super::limits::set_limit;
use super::usage::{tick, used};
use crate::cluster::testing::*;
use crate::cluster::*;

const SITE: &str = "AccountingStorageType=accounting_storage/slurmdbd\nPriorityDecayHalfLife=0\n";
const HOUR_MS: u64 = 3_600_000;

fn site(more: &str) -> Scene {
    let mut scene = Scene::up_with(&format!("{SITE}{more}{CONF}"));
    change(&mut scene, 0, [account("physics", ""), users("alice", "physics")]).unwrap();
    scene
}

fn with_limit(spec: JobSpec, limit_s: u32) -> JobSpec {
    changed(spec, |spec| spec.timing.time_limit_s = Some(limit_s))
}

/// The leader marks these nodes, which it has last heard 100 s ago.
fn fall_silent(scene: &mut Scene, nodes: &[u32]) {
    scene.later(100_000);
    for &node in nodes {
        let epoch = scene.cluster.nodes.get(node).unwrap().row.epoch;
        scene.lead(Body::SuspectNode(SuspectNode { node, epoch, silent_ms: 100_000 }));
    }
}

/// A job with one CPU on n1, which has been silent since the job's tenth second. Five hours have passed.
fn after_outage(limit_s: u32) -> (Scene, u64) {
    let mut scene = site("");
    let sluid = scene.run(with_limit(batch(), limit_s), &[(0, 1)]);
    scene.later(10_000);
    fall_silent(&mut scene, &[0]);
    scene.later(5 * HOUR_MS);
    (scene, sluid)
}

fn elapsed_s(scene: &Scene, sluid: u64) -> u64 {
    let attempt = scene.job(sluid).newest_attempt().unwrap();
    (attempt.end_ms - attempt.start_ms) / 1_000
}

fn set_down(scene: &mut Scene) -> Outcome {
    let (names, state, reason) = ("n1".into(), "DOWN".into(), Some("why".into()));
    scene.client(0, Body::UpdateNode(UpdateNode { names, state, reason, ..UpdateNode::default() }))
}

#[test]
fn a_run_ends_with_the_timeout_of_its_silent_node_or_at_its_limit_however_the_cluster_learns_of_it() {
    let ends: [fn(&mut Scene, u64) -> Outcome; 5] = [
        |scene, _| scene.register(0, "boot-2", 1),
        |scene, _| scene.lose(0),
        |scene, _| set_down(scene),
        |scene, _| scene.cancel(ALICE, 1),
        |scene, sluid| {
            scene.register(0, "boot-1", 1);
            scene.released(sluid, 0)
        },
    ];
    for (way, end) in ends.iter().enumerate() {
        for (limit_s, expected_s) in [(86_400, 310), (60, 60)] {
            let (mut scene, sluid) = after_outage(limit_s);
            end(&mut scene, sluid);
            assert_eq!([elapsed_s(&scene, sluid), used(&scene, "physics", "alice")], [expected_s; 2], "way {way}");
        }
    }
}

#[test]
fn a_step_that_has_died_with_its_node_ends_with_its_run() {
    let (mut scene, sluid) = after_outage(86_400);
    scene.cancel(ALICE, 1);
    scene.register(0, "boot-2", 1);
    let job = scene.job(sluid);
    let ends: Vec<u64> = job.step_records().into_iter().map(|step| step.progress.unwrap().end_ms).collect();
    assert_eq!(ends, [job.row.end_ms]);
}

#[test]
fn no_run_ends_before_its_last_charge_and_no_silent_one_is_charged_beyond_its_limit() {
    for (limit_s, expected_s) in [(86_400, 5 * 3_600 + 111), (600, 600)] {
        let (mut scene, sluid) = after_outage(limit_s);
        tick(&mut scene);
        scene.later(1_000);
        tick(&mut scene);
        scene.later(HOUR_MS);
        scene.lose(0);
        assert_eq!([elapsed_s(&scene, sluid), used(&scene, "physics", "alice")], [expected_s; 2]);
    }
}

#[test]
fn a_run_that_has_outlived_the_silence_is_charged_until_its_end() {
    let ends: [fn(&mut Scene, u64) -> Outcome; 3] =
        [|scene, _| set_down(scene), |scene, _| scene.cancel(ALICE, 1), |scene, sluid| scene.exit(sluid, 0, BATCH, 0)];
    for end in ends {
        let (mut scene, sluid) = after_outage(86_400);
        scene.register(0, "boot-1", 1);
        end(&mut scene, sluid);
        assert_eq!(elapsed_s(&scene, sluid), 5 * 3_600 + 110);
    }
}

#[test]
fn a_cancel_is_not_dated_back_while_one_node_of_the_job_answers() {
    let mut scene = site("");
    let sluid = scene.run(with_limit(on_nodes(2), 86_400), &[(0, 1), (1, 1)]);
    fall_silent(&mut scene, &[1]);
    scene.later(HOUR_MS);
    scene.cancel(ALICE, 1);
    assert_eq!(elapsed_s(&scene, sluid), 3_700);
}

#[test]
fn after_an_outage_of_the_controllers_too_a_reboot_ends_a_run_at_its_limit_at_the_latest() {
    for (more, expected_s) in [("", 60), ("SlurmdTimeout=0\n", 3_600)] {
        let mut scene = site(more);
        let sluid = scene.run(with_limit(batch(), 60), &[(0, 1)]);
        scene.later(HOUR_MS);
        scene.register(0, "boot-2", 1);
        assert_eq!(elapsed_s(&scene, sluid), expected_s, "{more}");
    }
}

#[test]
fn a_new_leader_that_marks_a_node_does_not_move_the_end_beyond_the_limit() {
    let mut scene = site("");
    let sluid = scene.run(with_limit(batch(), 60), &[(0, 1)]);
    scene.later(HOUR_MS);
    fall_silent(&mut scene, &[0]);
    scene.register(0, "boot-2", 1);
    assert_eq!(elapsed_s(&scene, sluid), 60);
}

#[test]
fn nodes_leave_a_limit_to_the_leader_first_and_that_time_is_not_charged() {
    let mut scene = site("");
    let sluid = scene.run(with_limit(batch(), 60), &[(0, 1)]);
    assert_eq!(scene.cluster.grace_s(scene.job(sluid)), 8);
    scene.later(66_000);
    scene.lead(Body::ExpireJobs(ExpireJobs { sluids: vec![sluid], ..Default::default() }));
    assert_eq!([elapsed_s(&scene, sluid), used(&scene, "physics", "alice")], [60; 2]);
}

#[test]
fn an_allocation_whose_limit_has_passed_without_a_leader_ends_at_that_limit() {
    for (follows_election, expected_s) in [(true, 60), (false, 3_600)] {
        let mut scene = site("");
        let spec = changed(with_limit(batch(), 60), |spec| spec.set_kind(JobKind::Alloc));
        let sluid = scene.run(spec, &[(0, 1)]);
        scene.later(HOUR_MS);
        scene.lead(Body::ExpireJobs(ExpireJobs { sluids: vec![sluid], follows_election }));
        assert_eq!([elapsed_s(&scene, sluid), used(&scene, "physics", "alice")], [expected_s; 2]);
    }
}

#[test]
fn an_allocation_whose_command_was_terminated_at_the_limit_has_timed_out() {
    let exit_143 = 143 << 8;
    for (after_s, wait_status, state) in [(68, exit_143, "TIMEOUT"), (30, exit_143, "FAILED"), (68, 0, "COMPLETED")] {
        let mut scene = site("");
        let spec = changed(with_limit(batch(), 60), |spec| spec.set_kind(JobKind::Alloc));
        let sluid = scene.run(spec, &[(0, 1)]);
        scene.later(after_s * 1_000);
        scene.client(ALICE, Body::EndAllocation(EndAllocation { sluid, wait_status }));
        scene.released(sluid, 0);
        assert_eq!(scene.long_state(sluid), state);
    }
}

#[test]
fn a_limit_waits_for_a_silent_node_and_then_ends_the_job_at_its_own_time() {
    let (mut scene, sluid) = after_outage(600);
    assert_eq!(scene.cluster.due_unless_silent(scene.now_ms, 9, |node, _| node == 0), []);
    scene.register(0, "boot-1", 1);
    scene.later(10_000);
    let sluids = scene.cluster.due_unless_silent(scene.now_ms, 9, |node, _| node != 0);
    scene.lead(Body::ExpireJobs(ExpireJobs { sluids, ..Default::default() }));
    scene.released(sluid, 0);
    assert_eq!((scene.long_state(sluid), elapsed_s(&scene, sluid)), ("TIMEOUT", 600));
}

#[test]
fn a_deadline_waits_for_silent_nodes_only_if_the_job_runs() {
    let mut scene = site("");
    let deadline_ms = scene.now_ms + HOUR_MS;
    let spec = changed(with_limit(batch(), 60), |spec| spec.timing.deadline_ms = deadline_ms);
    scene.run(spec.clone(), &[(0, 1)]);
    let waiting = scene.submit(spec);
    assert_eq!(scene.cluster.due_unless_silent(deadline_ms, 9, |_, _| true), [waiting]);
}

#[test]
fn a_budget_ends_a_job_only_when_its_node_answers() {
    let mut scene = site("AccountingStorageEnforce=limits\n");
    set_limit(&mut scene, "physics", LimitKind::GrpTresMins, "cpu", 1);
    let sluid = scene.run(with_limit(batch(), 86_400), &[(0, 1)]);
    fall_silent(&mut scene, &[0]);
    tick(&mut scene);
    assert_eq!(scene.long_state(sluid), "RUNNING");
    scene.register(0, "boot-1", 1);
    tick(&mut scene);
    scene.released(sluid, 0);
    assert_eq!(scene.long_state(sluid), "TIMEOUT");
}

#[test]
fn the_end_of_a_reservation_waits_only_for_the_nodes_of_its_jobs() {
    let mut scene = site("");
    let put = PutReservation {
        name: "course".to_owned(),
        create: true,
        start_ms: Some(scene.now_ms),
        duration_s: Some(600),
        nodes: Some("n[1-2]".to_owned()),
        users: Some(NameListChange { names: vec!["alice".to_owned()], uids: vec![ALICE], ..Default::default() }),
        ..PutReservation::default()
    };
    scene.client(0, Body::PutReservation(put));
    scene.run(changed(batch(), |spec| spec.policy.reservation = "course".to_owned()), &[(0, 1)]);
    let now_ms = scene.now_ms + HOUR_MS;
    let due = scene.cluster.reservations_due(now_ms);
    let waits_for = |silent| scene.cluster.would_end_silent_job(&due[0], now_ms, |node, _| node == silent);
    assert_eq!([0, 1].map(waits_for), [true, false]);
}
