//! The nodes that steps get, with the answers of Slurm 26.05.

use muster_dialect::step::StepId;
use muster_proto::durable::{CreateStep, StepSpec, command::Body};

use crate::cluster::testing::*;
use crate::cluster::*;

fn four_nodes() -> (Scene, u64) {
    let mut scene = Scene::up();
    let spec = changed(salloc(4), |spec| spec.request.ntasks = 16);
    let sluid = scene.run(spec, &[(0, 15), (1, 15), (2, 15), (3, 15)]);
    (scene, sluid)
}

fn on_some(nodes: u32) -> StepSpec {
    StepSpec { step_id: u32::MAX, ntasks: nodes, min_nodes: nodes, exact: true, ..StepSpec::default() }
}

/// Returns the number of the step, and its nodes.
fn start(scene: &mut Scene, sluid: u64, spec: StepSpec, takes_any_nodes: bool) -> (u32, Vec<u32>) {
    let command = CreateStep { sluid, spec: Some(spec), takes_any_nodes, ..CreateStep::default() };
    let outcome = scene.client(ALICE, Body::CreateStep(command));
    let Outcome::Done(answer) = outcome else { panic!("{outcome:?}") };
    let nodes = scene.job(sluid).step(answer.step_id).unwrap().nodes().iter().map(|part| part.node).collect();
    (answer.step_id, nodes)
}

fn run_to_end(scene: &mut Scene, sluid: u64, spec: StepSpec) -> Vec<u32> {
    let (step, nodes) = start(scene, sluid, spec, true);
    for node in &nodes {
        scene.exit(sluid, *node, step, 0);
    }
    nodes
}

#[test]
fn each_step_begins_after_the_nodes_of_the_last_one() {
    let (mut scene, sluid) = four_nodes();
    let nodes = [1, 1, 1, 1, 1, 2, 2, 2].map(|count| run_to_end(&mut scene, sluid, on_some(count)));
    assert_eq!(nodes, [&[0][..], &[1], &[2], &[3], &[0], &[1, 2], &[0, 3], &[1, 2]]);
}

#[test]
fn nodes_without_a_step_come_first_if_they_are_enough() {
    let (mut scene, sluid) = four_nodes();
    start(&mut scene, sluid, StepSpec { nodes: "n1,n3".into(), ..on_some(2) }, true);
    let nodes = [1, 1, 1, 2, 3].map(|count| run_to_end(&mut scene, sluid, on_some(count)));
    assert_eq!(nodes, [&[3][..], &[1], &[3], &[1, 3], &[0, 1, 2]]);
}

#[test]
fn a_step_with_relative_keeps_its_place() {
    let (mut scene, sluid) = four_nodes();
    let nodes = [0, 0, 2].map(|relative| start(&mut scene, sluid, StepSpec { relative, ..on_some(1) }, false).1);
    assert_eq!(nodes, [[0], [0], [2]]);
}

#[test]
fn interactive_steps_start_on_the_first_node_although_a_step_has_all_cores() {
    let (mut scene, sluid) = four_nodes();
    start(&mut scene, sluid, on_some(1), true);
    scene.exit(sluid, 0, 0, 0);
    start(&mut scene, sluid, StepSpec { exact: false, ..on_some(4) }, true);
    let interactive = StepSpec { step_id: StepId::INTERACTIVE.0, exact: false, ..on_some(1) };
    assert_eq!(start(&mut scene, sluid, interactive.clone(), true), (StepId::INTERACTIVE.0, vec![0]));
    assert_eq!(start(&mut scene, sluid, interactive.clone(), true), (2, vec![0]));
    assert_eq!(start(&mut scene, sluid, interactive, true), (3, vec![0]));
}

/// The tasks on each node, for a step in a job with these masks of cores.
fn task_counts(cores: [u8; 3], spec: StepSpec) -> Vec<u32> {
    let mut scene = Scene::up();
    let job = changed(salloc(3), |job| job.request.ntasks = cores.iter().map(|mask| mask.count_ones()).sum());
    let sluid = scene.run(job, &[(0, cores[0]), (1, cores[1]), (2, cores[2])]);
    let (step, _) = start(&mut scene, sluid, spec, true);
    scene.job(sluid).step(step).unwrap().nodes().iter().map(|part| part.tasks).collect()
}

#[test]
fn tasks_per_node_is_exceeded_only_if_the_tasks_do_not_fit_otherwise() {
    let two_each = |ntasks| StepSpec { ntasks, ntasks_per_node: 2, ..on_some(3) };
    assert_eq!(task_counts([15, 1, 1], two_each(6)), [3, 2, 1]);
    assert_eq!(task_counts([15, 1, 1], two_each(4)), [2, 1, 1]);
    assert_eq!(task_counts([15, 3, 3], two_each(6)), [2, 2, 2]);
}

#[test]
fn pack_with_overcommit_fills_the_first_nodes_and_then_shares_evenly() {
    let step = |ntasks, order: &str| StepSpec { ntasks, overcommit: true, distribution: order.into(), ..on_some(3) };
    assert_eq!(task_counts([15; 3], step(7, "block,pack")), [4, 2, 1]);
    assert_eq!(task_counts([15; 3], step(17, "block,pack")), [6, 6, 5]);
    assert_eq!(task_counts([15; 3], step(7, "cyclic,pack")), [3, 2, 2]);
    assert_eq!(task_counts([15; 3], step(7, "block")), [3, 2, 2]);
}

#[test]
fn a_report_about_a_wide_job_concerns_only_its_node() {
    let (mut scene, sluid) = four_nodes();
    let (step, _) = start(&mut scene, sluid, on_some(4), true);
    assert_eq!(scene.events.last(), Some(&Event::StepChanged { sluid, step, only_on: None }));
    scene.started(sluid, 2, step);
    assert_eq!(scene.events, [Event::StepChanged { sluid, step, only_on: Some(2) }]);
    scene.exit(sluid, 1, step, 0);
    assert_eq!(scene.events, [Event::StepChanged { sluid, step, only_on: Some(1) }]);
    scene.cancel(ALICE, scene.job(sluid).row.job_id);
    scene.released(sluid, 3);
    let of_job: Vec<&Event> = scene.events.iter().filter(|it| matches!(it, Event::JobChanged { .. })).collect();
    assert_eq!(of_job, [&Event::JobChanged { sluid, only_on: Some(3) }]);
}
