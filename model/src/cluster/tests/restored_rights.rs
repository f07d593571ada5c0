//! A restore or a forced recovery voids the join tokens, and holds the entries of crontabs.

use muster_proto::durable::{
    BeginGeneration, CreateJoinToken, CronEntry, CronJob, JobField, JobSpec, JobTarget, PutCrontab, RepeatCronJobs,
    UpdateJob, command::Body,
};
use muster_proto::join_token::HASH_BYTES;

use super::adoption::{found, report};
use crate::cluster::testing::*;
use crate::cluster::*;

const HOUR_MS: u64 = 3_600_000;

fn begin_generation(scene: &mut Scene, holds_jobs: bool) {
    let store_id = vec![9; 16].into();
    let begin = BeginGeneration { generation: 2, replica: 9, store_id, holds_jobs, ..Default::default() };
    scene.lead(Body::BeginGeneration(begin));
}

/// `runs`: the job of the crontab entry runs on the first node.
fn report_nodes(scene: &mut Scene, sluid: u64, runs: bool) {
    report(scene, 0, if runs { vec![found(sluid, 1, "n1", 1)] } else { Vec::new() });
    for node in 1..4 {
        report(scene, node, Vec::new());
    }
}

fn create_token(scene: &mut Scene, byte: u8) {
    let create = CreateJoinToken { hash: vec![byte; HASH_BYTES].into(), ..Default::default() };
    assert!(matches!(scene.client(0, Body::CreateJoinToken(create)), Outcome::Done(_)));
}

fn is_valid(cluster: &Cluster, byte: u8) -> bool {
    cluster.join_token(&[byte; HASH_BYTES], 0).is_ok()
}

/// Returns the job of its only entry, which may start at once.
fn install_crontab(scene: &mut Scene) -> u64 {
    let job = CronJob { entry: Some(CronEntry::default()), job: Some(submission(JobSpec { cron: true, ..batch() })) };
    let put = PutCrontab { user: ALICE, text: "@hourly true\n".to_owned(), jobs: vec![job] };
    scene.client(ALICE, Body::PutCrontab(put));
    scene.cluster.crontabs.get(ALICE).unwrap().entries[0].sluid
}

fn start(scene: &mut Scene, sluid: u64) {
    scene.place(sluid, &[(0, 1)]).unwrap();
    scene.held(sluid, 0);
    scene.started(sluid, 0, BATCH);
}

fn finish(scene: &mut Scene, sluid: u64) {
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
}

/// Does what the leader does: each due entry runs next in an hour.
fn repeat(scene: &mut Scene) {
    let begin_ms = scene.cluster.due_cron_entries(ALICE).map(|entry| (entry.sluid, scene.now_ms + HOUR_MS)).collect();
    scene.lead(Body::RepeatCronJobs(RepeatCronJobs { begin_ms, identity: batch().identity }));
}

fn held(cluster: &Cluster) -> Vec<u64> {
    cluster.held_after_restore().map(|job| job.sluid()).collect()
}

fn release(scene: &mut Scene, sluid: u64) {
    let update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
    let outcome = scene.client(0, Body::UpdateJob(update.with(JobField::Hold, |spec| spec.policy.hold = false)));
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
}

fn assert_waits_for_next_time(scene: &mut Scene, sluid: u64) {
    repeat(scene);
    let job = scene.job(sluid);
    assert_eq!((scene.long_state(sluid), job.is_held()), ("PENDING", false));
    assert!((scene.now_ms + HOUR_MS).abs_diff(job.spec().timing.begin_ms) < 60_000);
    assert!(held(&scene.cluster).is_empty());
}

#[test]
fn a_generation_voids_older_join_tokens_also_without_holds() {
    let mut scene = Scene::up();
    create_token(&mut scene, 1);
    create_token(&mut scene, 2);
    let sluid = install_crontab(&mut scene);
    begin_generation(&mut scene, false);
    create_token(&mut scene, 3);
    assert_eq!([1, 2, 3].map(|byte| is_valid(&scene.cluster, byte)), [false, false, true]);
    assert!(held(&scene.cluster).is_empty() && !scene.job(sluid).is_held());
}

#[test]
fn a_waiting_entry_is_held_and_makes_up_for_no_run_after_its_release() {
    let mut scene = Scene::up();
    let sluid = install_crontab(&mut scene);
    begin_generation(&mut scene, true);
    report_nodes(&mut scene, sluid, false);
    repeat(&mut scene);
    scene.later(5 * HOUR_MS);
    assert_eq!(held(&scene.cluster), [sluid]);
    assert!(scene.place(sluid, &[(0, 1)]).is_err());
    release(&mut scene, sluid);
    assert!(scene.job(sluid).spec().timing.begin_ms > scene.now_ms, "it must not start before the leader names a time");
    assert_waits_for_next_time(&mut scene, sluid);
}

#[test]
fn an_entry_whose_job_runs_is_held_after_that_run() {
    for has_started_before_the_snapshot in [true, false] {
        let mut scene = Scene::up();
        let sluid = install_crontab(&mut scene);
        if has_started_before_the_snapshot {
            start(&mut scene, sluid);
        }
        begin_generation(&mut scene, true);
        report_nodes(&mut scene, sluid, true);
        repeat(&mut scene);
        assert_eq!((scene.long_state(sluid), held(&scene.cluster)), ("RUNNING", vec![sluid]));
        finish(&mut scene, sluid);
        repeat(&mut scene);
        assert_eq!((scene.job(sluid).is_held(), held(&scene.cluster)), (true, vec![sluid]));
        release(&mut scene, sluid);
        assert_waits_for_next_time(&mut scene, sluid);
    }
}

#[test]
fn an_entry_that_is_released_during_its_run_continues() {
    let mut scene = Scene::up();
    let sluid = install_crontab(&mut scene);
    start(&mut scene, sluid);
    begin_generation(&mut scene, true);
    report_nodes(&mut scene, sluid, true);
    release(&mut scene, sluid);
    finish(&mut scene, sluid);
    assert_waits_for_next_time(&mut scene, sluid);
}

#[test]
fn at_level_14_only_the_restore_of_a_snapshot_voids_and_holds() {
    let mut scene = Scene::up_at(14, CONF);
    create_token(&mut scene, 1);
    let sluid = install_crontab(&mut scene);
    let (mut snapshot, mut changes) = (scene.reloaded(), Changes::default());
    snapshot.void_join_tokens_of_snapshot(&mut changes);
    snapshot.hold_jobs_of_snapshot(&mut changes);
    assert_eq!((is_valid(&snapshot, 1), held(&snapshot), snapshot.check()), (false, vec![sluid], vec![]));
    assert!(!snapshot.crontabs.get(ALICE).unwrap().entries[0].is_held, "0.6.0 would drop the field");

    begin_generation(&mut scene, true);
    assert!(is_valid(&scene.cluster, 1) && held(&scene.cluster).is_empty());
}

#[test]
fn at_level_14_the_restore_of_a_snapshot_holds_an_entry_after_the_run_in_progress() {
    for is_released_during_run in [false, true] {
        let mut scene = Scene::up_at(14, CONF);
        let sluid = install_crontab(&mut scene);
        start(&mut scene, sluid);
        scene.cluster.hold_jobs_of_snapshot(&mut Changes::default());
        begin_generation(&mut scene, true);
        report_nodes(&mut scene, sluid, true);
        assert_eq!((scene.long_state(sluid), held(&scene.cluster)), ("RUNNING", vec![sluid]));
        if is_released_during_run {
            release(&mut scene, sluid);
        }
        finish(&mut scene, sluid);
        if !is_released_during_run {
            repeat(&mut scene);
            let job = scene.job(sluid);
            assert_eq!((job.is_held(), job.holder(), held(&scene.cluster)), (true, None, vec![sluid]));
            release(&mut scene, sluid);
        }
        assert_waits_for_next_time(&mut scene, sluid);
    }
}
