//! The life of a job, from submit to purge.

use muster_dialect::state::Reason;
use muster_proto::durable::{
    EndAllocation, EndCause, ExpireJobs, JobKind, NodePhase, PurgeJobs, RecordPrepared, RecordReleased, RecordStepExit,
    StepExit, StepState, command::Body,
};

use crate::cluster::duties::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;
use crate::cluster::*;

#[test]
fn a_batch_job_is_configured_runs_completes_and_is_over() {
    let mut scene = Scene::up();
    let sluid = scene.submit(on_nodes(2));
    assert_eq!(scene.long_state(sluid), "PENDING");
    scene.place(sluid, &[(0, 1), (1, 1)]).unwrap();
    assert_eq!(scene.long_state(sluid), "CONFIGURING");
    assert_eq!(wanted(&scene.cluster, 0), [NodeOrder::PrepareAttempt { sluid, attempt: 1 }]);
    scene.held(sluid, 0);
    assert_eq!(scene.long_state(sluid), "CONFIGURING");
    assert_eq!(wanted(&scene.cluster, 0), []);
    scene.held(sluid, 1);
    assert_eq!(scene.long_state(sluid), "RUNNING");
    assert_eq!(wanted(&scene.cluster, 0)[0], NodeOrder::LaunchStep { sluid, attempt: 1, step: BATCH });
    assert!(matches!(wanted(&scene.cluster, 1)[..], [NodeOrder::UpdateAttempt { .. }]));
    scene.started(sluid, 0, BATCH);
    assert!(matches!(wanted(&scene.cluster, 0)[..], [NodeOrder::UpdateAttempt { .. }]));
    scene.exit(sluid, 0, BATCH, 0);
    assert_eq!(scene.long_state(sluid), "COMPLETING");
    let end = NodeOrder::EndAttempt { sluid, attempt: 1, cause: EndCause::Exited };
    assert_eq!(wanted(&scene.cluster, 1), [end]);
    scene.released(sluid, 1);
    assert!(scene.cluster.nodes.get(1).unwrap().allocations.is_empty());
    assert_eq!(scene.long_state(sluid), "COMPLETING");
    scene.released(sluid, 0);
    assert_eq!(scene.long_state(sluid), "COMPLETED");
    assert_eq!(wanted(&scene.cluster, 0), []);
    assert_eq!(scene.disk.keys().filter(|(table, _)| *table == Table::History).count(), 1);
}

#[test]
fn a_node_by_itself_launches_with_the_hold_and_releases_with_the_exit() {
    let mut scene = Scene::up();
    let wide = scene.submit(on_nodes(2));
    scene.place(wide, &[(2, 1), (3, 1)]).unwrap();
    assert_eq!(dispatch::launched_when_prepared(scene.job(wide)), None);
    let sluid = scene.submit(batch());
    scene.place(sluid, &[(0, 1)]).unwrap();
    let (spec, place) = dispatch::launched_when_prepared(scene.job(sluid)).unwrap();
    let epoch = scene.cluster.nodes.get(0).unwrap().row.epoch;
    scene.node(Body::RecordPrepared(RecordPrepared { sluid, attempt: 1, node: 0, epoch, launched: true, age_ms: 0 }));
    let step = scene.job(sluid).step(BATCH).unwrap();
    assert_eq!((step.spec(), step.progress.state()), (Some(&spec), StepState::Running));
    assert_eq!((step.nodes(), &step.progress.started[..]), (&[place][..], &[1][..]));
    assert!(matches!(wanted(&scene.cluster, 0)[..], [NodeOrder::UpdateAttempt { .. }]));
    let exit = Some(RecordStepExit {
        step_id: BATCH,
        exit: StepExit { wait_status: 3 << 8, ..StepExit::default() },
        ..RecordStepExit::default()
    });
    let released = RecordReleased { sluid, attempt: 1, node: 0, epoch, exit, ..RecordReleased::default() };
    scene.node(Body::RecordReleased(released.clone()));
    assert_eq!((scene.long_state(sluid), scene.job(sluid).row.exit_status), ("FAILED", 3 << 8));
    let before = scene.cluster.jobs.get(sluid).cloned();
    scene.node(Body::RecordReleased(released));
    assert_eq!(scene.cluster.jobs.get(sluid).cloned(), before);
}

#[test]
fn a_node_that_cannot_kill_a_process_is_drained_and_keeps_the_job_until_it_is_gone() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.exit(sluid, 0, BATCH, 0);
    let epoch = scene.cluster.nodes.get(0).unwrap().row.epoch;
    let drain_reason = "Kill task failed".to_owned();
    let stuck =
        RecordReleased { sluid, attempt: 1, node: 0, epoch, drain_reason, kill_failed: true, ..Default::default() };
    scene.node(Body::RecordReleased(stuck));
    assert_eq!(scene.cluster.nodes.get(0).unwrap().row.reason, "Kill task failed");
    assert_eq!(scene.long_state(sluid), "COMPLETING");
    scene.released(sluid, 0);
    assert_eq!(scene.long_state(sluid), "COMPLETED");
}

#[test]
fn an_srun_that_died_before_it_made_a_step_gives_its_nodes_back() {
    let mut scene = Scene::up();
    let mut spec = batch();
    spec.set_kind(JobKind::Run);
    spec.script = None;
    let sluid = scene.run(spec, &[(0, 1)]);
    scene.later(STEPLESS_RUN_MS - 1);
    assert_eq!(scene.cluster.due(scene.now_ms, 9), []);
    scene.later(1);
    assert_eq!(scene.cluster.due(scene.now_ms, 9), [sluid]);
    scene.lead(Body::ExpireJobs(ExpireJobs { sluids: vec![sluid], ..Default::default() }));
    scene.released(sluid, 0);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).reason()), ("TIMEOUT", Reason::InactiveLimit));
}

#[test]
fn a_failing_script_fails_the_job_with_its_status() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.exit(sluid, 0, BATCH, 9 << 8);
    scene.released(sluid, 0);
    assert_eq!(scene.long_state(sluid), "FAILED");
    assert_eq!(scene.job(sluid).reason(), Reason::NonZeroExitCode);
    assert_eq!(scene.job(sluid).row.exit_status, 9 << 8);
}

#[test]
fn reports_are_idempotent() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.held(sluid, 0);
    scene.started(sluid, 0, BATCH);
    scene.exit(sluid, 0, BATCH, 0);
    let before = scene.cluster.jobs.get(sluid).cloned();
    scene.exit(sluid, 0, BATCH, 7 << 8);
    assert_eq!(scene.cluster.jobs.get(sluid).cloned(), before);
    scene.released(sluid, 0);
    let before = scene.cluster.jobs.get(sluid).cloned();
    assert!(matches!(scene.released(sluid, 0), Outcome::Done(_)));
    assert_eq!(scene.cluster.jobs.get(sluid).cloned(), before);
}

#[test]
fn a_cancelled_pending_job_is_over_at_once_and_tells_who() {
    let mut scene = Scene::up();
    let sluid = scene.submit(batch());
    scene.cancel(ALICE, 1);
    assert_eq!(scene.long_state(sluid), "CANCELLED");
    assert!(scene.job(sluid).is_over() && scene.job(sluid).row.cancelled_by == ALICE);
}

#[test]
fn a_cancelled_running_job_shows_the_signal_that_its_script_died_of() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.cancel(0, 1);
    assert_eq!(scene.long_state(sluid), "COMPLETING");
    scene.exit(sluid, 0, BATCH, 15);
    scene.released(sluid, 0);
    assert_eq!(scene.long_state(sluid), "CANCELLED");
    assert_eq!(scene.job(sluid).row.exit_status, 15);
}

#[test]
fn a_job_cancelled_while_placed_waits_for_the_tombstone() {
    let mut scene = Scene::up();
    let sluid = scene.submit(batch());
    scene.place(sluid, &[(0, 0b1111)]).unwrap();
    scene.cancel(ALICE, 1);
    assert_eq!(scene.long_state(sluid), "COMPLETING");
    let other = scene.submit(batch());
    assert!(scene.place(other, &[(0, 1)]).is_err(), "the guarantee stands until the node refuses it for ever");
    scene.refused(sluid, 0, false);
    assert_eq!(scene.long_state(sluid), "CANCELLED");
    scene.place(other, &[(0, 1)]).unwrap();
}

#[test]
fn a_hold_that_crosses_a_cancel_has_something_to_release() {
    let mut scene = Scene::up();
    let sluid = scene.submit(batch());
    scene.place(sluid, &[(0, 1)]).unwrap();
    scene.cancel(ALICE, 1);
    scene.held(sluid, 0);
    assert_eq!(scene.job(sluid).newest_attempt().unwrap().nodes[0].phase(), NodePhase::Completing);
    scene.released(sluid, 0);
    assert_eq!(scene.long_state(sluid), "CANCELLED");
}

#[test]
fn salloc_ends_when_it_gives_back() {
    let mut scene = Scene::up();
    let sluid = scene.run(salloc(2), &[(0, 1), (1, 1)]);
    assert_eq!(scene.long_state(sluid), "RUNNING");
    assert!(scene.job(sluid).step_records().is_empty());
    let end = Body::EndAllocation(EndAllocation { sluid, wait_status: 0 });
    scene.client(ALICE, end.clone());
    assert!(matches!(scene.client(ALICE, end), Outcome::Done(_)), "a repeat is done already");
    scene.released(sluid, 0);
    scene.released(sluid, 1);
    assert_eq!(scene.long_state(sluid), "COMPLETED");
}

#[test]
fn a_prolog_that_fails_drains_the_node_and_requeues_held() {
    let mut scene = Scene::up();
    let sluid = scene.submit(batch());
    scene.place(sluid, &[(0, 1)]).unwrap();
    scene.refused(sluid, 0, true);
    let job = scene.job(sluid);
    assert_eq!((job.status().long(), job.row.priority, job.row.restarts), ("PENDING", 0, 1));
    assert_eq!(job.row.reason_detail, "launch failed requeued held");
    let node = scene.cluster.nodes.get(0).unwrap();
    assert!(node.row.drain && node.row.reason == "Prolog error");
}

#[test]
fn a_node_that_cannot_start_a_batch_step_is_drained_and_the_job_requeued_held() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.not_started(sluid, 0, BATCH, "SlurmdSpoolDir is full");
    scene.not_started(sluid, 0, BATCH, "SlurmdSpoolDir is full");
    scene.released(sluid, 0);
    let job = scene.job(sluid);
    assert_eq!((job.status().long(), job.row.priority, job.row.restarts), ("PENDING", 0, 1));
    assert_eq!(job.row.reason_detail, "launch failed requeued held");
    let node = scene.cluster.nodes.get(0).unwrap();
    assert!(node.row.drain && node.row.reason == "SlurmdSpoolDir is full");
}

#[test]
fn a_job_that_may_not_run_again_fails_on_such_a_node_and_the_node_is_drained_all_the_same() {
    let mut scene = Scene::up();
    let mut spec = batch();
    spec.requeue = Some(false);
    let sluid = scene.run(spec, &[(0, 1)]);
    scene.not_started(sluid, 0, BATCH, "SlurmdSpoolDir is full");
    scene.released(sluid, 0);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).row.exit_status), ("FAILED", 1 << 8));
    assert!(scene.cluster.nodes.get(0).unwrap().row.drain);
}

#[test]
fn a_batch_step_that_the_job_itself_keeps_from_starting_fails_it_and_spares_the_node() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.not_started(sluid, 0, BATCH, "");
    scene.released(sluid, 0);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).reason()), ("FAILED", Reason::JobLaunchFailure));
    assert!(!scene.cluster.nodes.get(0).unwrap().row.drain);
}

#[test]
fn a_time_limit_ends_a_job_when_the_stamp_says_so_and_not_before() {
    let mut scene = Scene::up();
    let mut spec = batch();
    spec.timing.time_limit_s = Some(60);
    let sluid = scene.run(spec, &[(0, 1)]);
    scene.later(59_999);
    assert!(scene.cluster.due(scene.now_ms, 10).is_empty());
    let expire = Body::ExpireJobs(muster_proto::durable::ExpireJobs { sluids: vec![sluid], ..Default::default() });
    scene.lead(expire.clone());
    assert_eq!(scene.long_state(sluid), "RUNNING");
    scene.later(1);
    assert_eq!(scene.cluster.due(scene.now_ms, 10), [sluid]);
    scene.lead(expire);
    scene.exit(sluid, 0, BATCH, 15);
    scene.released(sluid, 0);
    assert_eq!(scene.long_state(sluid), "TIMEOUT");
    assert_eq!(scene.job(sluid).reason(), Reason::TimeLimit);
}

#[test]
fn a_finished_job_leaves_memory_after_min_job_age_and_its_script_with_it() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
    let purge = Body::PurgeJobs(PurgeJobs { sluids: vec![sluid] });
    scene.lead(purge.clone());
    assert!(scene.cluster.jobs.get(sluid).is_some());
    scene.later(300_000);
    assert_eq!(scene.cluster.purgeable(scene.now_ms, 10), [sluid]);
    scene.lead(purge);
    assert!(scene.cluster.jobs.get(sluid).is_none());
    assert!(!scene.disk.keys().any(|(table, _)| matches!(table, Table::Blobs | Table::BlobBytes | Table::Jobs)));
    assert_eq!(scene.disk.keys().filter(|(table, _)| *table == Table::History).count(), 1);
}

#[test]
fn a_job_that_still_waits_at_its_deadline_ends_with_it() {
    let mut scene = Scene::up();
    let mut spec = batch();
    spec.timing.deadline_ms = scene.now_ms + 1_000;
    let sluid = scene.submit(spec);
    scene.later(1_000);
    let sluids = scene.cluster.due(scene.now_ms, 10);
    scene.lead(Body::ExpireJobs(muster_proto::durable::ExpireJobs { sluids, ..Default::default() }));
    assert_eq!((scene.long_state(sluid), scene.job(sluid).reason()), ("DEADLINE", Reason::Deadline));
}

#[test]
fn a_script_that_began_while_there_was_no_leader_has_run_since_then() {
    for (age_ms, after_ms) in [(50_000, 10_000), (u64::MAX, 0)] {
        let mut scene = Scene::up();
        let sluid = scene.submit(batch());
        scene.place(sluid, &[(0, 1)]).unwrap();
        let (placed_ms, epoch) = (scene.now_ms, scene.cluster.nodes.get(0).unwrap().row.epoch);
        scene.later(60_000);
        scene.node(Body::RecordPrepared(RecordPrepared { sluid, attempt: 1, node: 0, epoch, launched: true, age_ms }));
        let job = scene.job(sluid);
        let starts = [job.live_attempt().unwrap().start_ms, job.step(BATCH).unwrap().progress.start_ms];
        assert_eq!(starts, [placed_ms + after_ms; 2]);
    }
}

#[test]
fn inactive_limit_ends_only_an_allocation_that_was_silent_for_so_long() {
    for (limit, spec, ends) in
        [("60", salloc(1), true), ("61", salloc(1), false), ("0", salloc(1), false), ("60", batch(), false)]
    {
        let mut scene = Scene::up_with(&format!("{CONF}InactiveLimit={limit}"));
        let sluid = scene.run(spec, &[(0, 1)]);
        scene.lead(Body::EndInactiveJob(muster_proto::durable::EndInactiveJob { sluid, silent_ms: 60_000 }));
        assert_eq!(scene.job(sluid).running_attempt().is_none(), ends, "{limit}");
        assert_eq!(scene.job(sluid).reason() == Reason::InactiveLimit, ends);
    }
}
