//! The rows that each command writes for steps, and the steps of attempts that are over.

use std::collections::BTreeMap;

use muster_proto::durable::{
    ConfirmNodeDead, CreateStep, EndCause, Exec, PurgeJobs, StepRecord, StepSpec, StepState, command::Body,
};
use prost::Message;

use crate::cluster::testing::*;
use crate::cluster::*;

/// Steps of the test job: more than one command may move or write.
const STEPS: u32 = 60;

fn create(scene: &mut Scene, sluid: u64, spec: StepSpec) -> Result<u32, String> {
    let spec = Some(StepSpec { step_id: u32::MAX, ..spec });
    match scene.client(ALICE, Body::CreateStep(CreateStep { sluid, spec, ..CreateStep::default() })) {
        Outcome::Done(answer) => Ok(answer.step_id),
        Outcome::Rejected(answer) => Err(format!("{} {}", answer.error, answer.message)),
        other => panic!("{other:?}"),
    }
}

fn small() -> StepSpec {
    StepSpec {
        ntasks: 1,
        overlap: true,
        exec: Exec { args: vec!["true".to_owned()], ..Exec::default() },
        ..StepSpec::default()
    }
}

/// A running job with many live steps on one node.
fn many(scene: &mut Scene) -> u64 {
    let sluid = scene.run(batch(), &[(0, 0b1111)]);
    (0..STEPS).for_each(|number| assert_eq!(create(scene, sluid, small()), Ok(number)));
    sluid
}

/// The number of rows that `act` writes in each table, without the meta row, which every command writes.
fn written(scene: &mut Scene, act: impl FnOnce(&mut Scene)) -> BTreeMap<Table, usize> {
    let before = scene.disk.clone();
    act(scene);
    let keys = before.keys().chain(scene.disk.keys()).collect::<std::collections::BTreeSet<_>>();
    let mut rows = BTreeMap::new();
    for key in keys.into_iter().filter(|key| key.0 != Table::Meta && before.get(key) != scene.disk.get(key)) {
        *rows.entry(key.0).or_default() += 1;
    }
    rows
}

fn history(scene: &Scene) -> Vec<StepRecord> {
    let rows = scene.disk.iter().filter(|((table, _), _)| *table == Table::StepHistory);
    rows.map(|(_, value)| StepRecord::decode(&value[..]).expect("a step")).collect()
}

#[test]
fn an_event_of_a_step_writes_that_step_alone() {
    let mut scene = Scene::up();
    let sluid = many(&mut scene);
    let only = |table| BTreeMap::from([(table, 1)]);
    let with_audit = BTreeMap::from([(Table::Steps, 1), (Table::Audit, 1)]);
    assert_eq!(written(&mut scene, |scene| drop(create(scene, sluid, small()))), with_audit);
    assert_eq!(written(&mut scene, |scene| drop(scene.started(sluid, 0, 7))), only(Table::StepProgress));
    assert_eq!(written(&mut scene, |scene| drop(scene.exit(sluid, 0, 7, 0))), only(Table::StepProgress));
}

#[test]
fn the_end_of_a_job_has_no_work_for_each_of_its_steps_and_they_reach_the_history() {
    let mut scene = Scene::up();
    let sluid = many(&mut scene);
    scene.started(sluid, 0, 7);
    scene.exit(sluid, 0, 7, 3 << 8);
    let count = |rows: BTreeMap<Table, usize>| rows.values().sum::<usize>();
    assert!(count(written(&mut scene, |scene| drop(scene.cancel(ALICE, 1)))) < 5);
    assert!(count(written(&mut scene, |scene| drop(scene.released(sluid, 0)))) < 10);
    assert!(
        scene.job(sluid).step_records().iter().all(|step| step.progress.as_ref().unwrap().state() == StepState::Ended)
    );
    scene.later(1_000_000);
    let purge = Body::PurgeJobs(PurgeJobs { sluids: vec![sluid] });
    assert!(count(written(&mut scene, |scene| drop(scene.lead(purge)))) < 30);
    assert!(scene.cluster.jobs.get(sluid).is_none());
    assert_eq!(scene.cluster.past_steps.of_attempt(sluid, 1).count(), STEPS as usize + 1, "the batch step is one more");
    let left = scene.cluster.past_steps.count();
    assert_eq!(left + history(&scene).len(), STEPS as usize + 1);
    assert!(scene.reloaded().past_steps == scene.cluster.past_steps, "a restart between");
    for _ in 0..left {
        assert!(count(written(&mut scene, |scene| drop(scene.lose(3)))) < 30);
    }
    let past = history(&scene);
    assert_eq!((scene.cluster.past_steps.count(), past.len()), (0, STEPS as usize + 1));
    assert_eq!(past[7].progress.as_ref().unwrap().wait_status, 3 << 8);
    assert!(!scene.disk.keys().any(|(table, _)| matches!(table, Table::Steps | Table::StepProgress)));
}

#[test]
fn a_step_whose_node_died_is_over_and_a_requeued_job_begins_without_steps() {
    let mut scene = Scene::up();
    let spec = muster_proto::durable::JobSpec { requeue: Some(true), ..batch() };
    let sluid = scene.run(spec, &[(0, 0b1111)]);
    create(&mut scene, sluid, small()).unwrap();
    scene.lose(0);
    let name = "n1".to_owned();
    scene.client(0, Body::ConfirmNodeDead(ConfirmNodeDead { name, why: "burnt".to_owned() }));
    assert!(scene.job(sluid).step_records().is_empty());
    assert_eq!(scene.long_state(sluid), "PENDING");
    scene.lose(3);
    let past = history(&scene);
    assert_eq!((past.len(), past[0].progress.as_ref().unwrap().state()), (2, StepState::Pending), "as it was reported");
    let dead = muster_proto::durable::AttemptNode { phase: 6, since_ms: 9, ..Default::default() };
    let mut shown = past[0].clone();
    let attempt = muster_proto::durable::Attempt { nodes: vec![dead], ..Default::default() };
    settle(&mut shown, &scene.job(sluid).row, &attempt);
    let progress = shown.progress.unwrap();
    assert_eq!((progress.state(), progress.cause(), progress.end_ms), (StepState::Ended, EndCause::NodeFail, 9));

    let mut cancelled = past[0].clone();
    cancelled.progress.as_mut().unwrap().set_cause(EndCause::Cancelled);
    settle(&mut cancelled, &scene.job(sluid).row, &attempt);
    assert_eq!(cancelled.progress.unwrap().wait_status, 15, "with 0 it would be listed as COMPLETED");
}

#[test]
fn a_step_that_its_node_never_launched_is_cancelled_and_one_that_succeeded_stays_so() {
    let mut scene = Scene::up();
    let sluid = many(&mut scene);
    scene.exit(sluid, 0, 7, 0);
    scene.cancel(ALICE, 1);
    scene.released(sluid, 0);

    let job = scene.job(sluid);
    let end = |step_id| {
        let progress = job.step_record(job.step(step_id).unwrap()).progress.unwrap();
        (progress.cause(), progress.wait_status)
    };
    assert_eq!(end(7), (EndCause::Exited, 0));
    assert_eq!(end(8), (EndCause::Cancelled, 15));
}

#[test]
fn old_ended_steps_leave_the_memory_and_numbers_go_on() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 0b1111)]);
    for number in 0..4 {
        create(&mut scene, sluid, small()).unwrap();
        if number != 1 {
            scene.exit(sluid, 0, number, 0);
        }
    }
    scene.cluster.move_old_step(sluid, 2);
    let left: Vec<u32> = scene.job(sluid).step_records().iter().map(step_id_of).collect();
    assert_eq!(left, [BATCH, 1, 2, 3]);
    scene.cluster.move_old_step(sluid, 2);
    assert_eq!(scene.job(sluid).step_records().len(), 4);
}

#[test]
fn what_a_step_asks_for_is_bounded() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 0b1111)]);
    let mut refused = |spec| create(&mut scene, sluid, spec).expect_err("it is too large");
    let long = "x".repeat(33_000);
    for spec in [
        changed(small(), |step| step.exec.args = vec![long.clone()]),
        StepSpec { multi_prog_text: long.clone().into(), ..small() },
        StepSpec { distribution: long.clone(), ..small() },
        changed(small(), |step| step.exec.work_dir = long),
        StepSpec { nodes: "n1,".repeat(400_000), ..small() },
        changed(small(), |step| step.exec.rlimits = vec![Default::default(); 65]),
    ] {
        let why = refused(spec);
        assert!(why.starts_with("2012 ") && why.contains("are allowed"), "{why}");
    }
    let tasks = |ntasks, ntasks_per_node| StepSpec { ntasks, ntasks_per_node, overcommit: true, ..small() };
    assert_eq!(refused(tasks(4_097, 0)), "2025 a step may have 4096 tasks on one node");
    assert_eq!(refused(tasks(0, 1 << 31)), "2025 ");
    assert_eq!(refused(StepSpec { min_nodes: 2, ..tasks(0, 1 << 31) }), "2025 ");
    assert!(create(&mut scene, sluid, tasks(4_096, 0)).is_ok());
}
