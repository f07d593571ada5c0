//! When fence devices are asked for their state, and what their answers change.

use muster_proto::durable::ProbeAnswer::{self, Failed, FalselyOff, Off, On};
use muster_proto::durable::{FenceState, RecordFenceProbe, command::Body};

use crate::cluster::testing::*;
use crate::cluster::*;

const DAY_MS: u64 = 86_400_000;
const DEVICES: &str = "NodeName=n[1-4] Agent=bmc Timeout=10\n";

fn scene() -> Scene {
    Scene::up_fenced(CONF, DEVICES)
}

fn record(scene: &mut Scene, node: &str, answer: ProbeAnswer) {
    let device = device_id(scene.cluster.fence_conf().unwrap().all_of(node).next().unwrap()).into();
    scene.later(1);
    let probe = RecordFenceProbe { node: node.to_owned(), device, answer: answer.into(), error: String::new() };
    assert!(matches!(scene.lead(Body::RecordFenceProbe(probe)), Outcome::Done(_)));
}

/// Asks the devices that are due. Returns their nodes.
fn round(scene: &mut Scene, answer: ProbeAnswer) -> Vec<String> {
    let mut asked = Vec::new();
    while let Some(node) = scene.cluster.due_fence_probe(scene.now_ms).map(|due| due.node.name().to_owned()) {
        record(scene, &node, answer);
        asked.push(node);
    }
    asked
}

fn fence_first_node(scene: &mut Scene, off: bool) -> FenceState {
    scene.run(batch(), &[(0, 1)]);
    scene.lose(0);
    for _ in 0..2 {
        for duty in scene.cluster.fence_duties(scene.now_ms, 100) {
            scene.on_fence_duty(duty, Some(off));
        }
    }
    scene.cluster.fences.get(1).unwrap().state()
}

#[test]
fn each_device_is_asked_once_a_day_and_when_its_settings_change() {
    let mut scene = scene();
    assert_eq!(round(&mut scene, On), ["n1", "n2", "n3", "n4"]);
    scene.later(DAY_MS - 1_000);
    scene.add_file(
        "fence.conf",
        "NodeName=n[1-3] Agent=bmc Timeout=20\nNodeName=n4 Agent=bmc Parameters=\"ip=other\"\n",
    );
    assert_eq!(round(&mut scene, On), ["n4"]);
    scene.later(1_000);
    assert_eq!(round(&mut scene, On), ["n1", "n2", "n3"]);
}

#[test]
fn probes_pause_after_three_failures_until_a_device_answers() {
    let mut scene = scene();
    assert_eq!(round(&mut scene, Failed), ["n1", "n2", "n3"]);
    assert!(scene.cluster.are_fence_probes_paused(scene.now_ms));
    assert_eq!(scene.cluster.failing_fence_devices().len(), 3);
    record(&mut scene, "n2", On);
    assert_eq!(round(&mut scene, On), ["n4"]);
}

#[test]
fn no_device_is_asked_during_a_fence_or_if_the_site_says_so() {
    let mut fenced = scene();
    assert_eq!(fence_first_node(&mut fenced, false), FenceState::Failed);
    assert_eq!(round(&mut fenced, On), [""; 0]);
    assert!(!fenced.cluster.fences.get(1).unwrap().failure.is_empty());
    let mut turned_off = Scene::up_fenced(&format!("{CONF}SlurmctldParameters=muster_no_fence_probes\n"), DEVICES);
    assert_eq!(round(&mut turned_off, On), [""; 0]);
}

#[test]
fn a_device_that_was_falsely_off_gives_no_proof_until_it_says_on() {
    let state_after = |answers: &[ProbeAnswer]| {
        let mut scene = scene();
        answers.iter().for_each(|answer| record(&mut scene, "n1", *answer));
        fence_first_node(&mut scene, true)
    };
    assert_eq!(state_after(&[Off]), FenceState::Confirmed);
    assert_eq!(state_after(&[FalselyOff]), FenceState::Failed);
    assert_eq!(state_after(&[FalselyOff, Failed, Off]), FenceState::Failed);
    assert_eq!(state_after(&[FalselyOff, On]), FenceState::Confirmed);
}

#[test]
fn a_device_that_says_off_is_asked_again_while_its_node_responds() {
    let mut scene = scene();
    round(&mut scene, Off);
    scene.lose(0);
    scene.later(10_000);
    assert_eq!(round(&mut scene, On), ["n2", "n3", "n4"]);
}

#[test]
fn a_device_without_proof_is_asked_again_after_ten_minutes() {
    let mut scene = scene();
    round(&mut scene, On);
    record(&mut scene, "n2", FalselyOff);
    scene.later(590_000);
    assert_eq!(round(&mut scene, On), [""; 0]);
    scene.later(10_000);
    assert_eq!(round(&mut scene, On), ["n2"]);
}
