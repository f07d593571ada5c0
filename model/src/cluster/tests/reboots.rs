//! `scontrol reboot`.

use muster_proto::durable::{AdvanceReboots, RebootNodes, command::Body, reboot::Next};

use crate::cluster::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;

/// The reboot of n1 is issued.
fn issued(next: Next, more: &str) -> Scene {
    let mut scene = Scene::up_with(&format!("{CONF}RebootProgram=/r\nReturnToService=2\n{more}"));
    let reboot = RebootNodes { names: "n1".into(), asap: true, next: next.into(), reason: "why".into() };
    scene.client(0, Body::RebootNodes(reboot));
    scene.lead(Body::AdvanceReboots(AdvanceReboots {}));
    scene
}

fn state(scene: &Scene) -> (bool, &str) {
    let node = scene.cluster.nodes.get(0).unwrap();
    (node.is_usable(), &node.row.reason)
}

#[test]
fn only_a_new_boot_gives_the_node_its_next_state() {
    for (next, after) in [(Next::Unchanged, (true, "")), (Next::Down, (false, "why : reboot complete"))] {
        let mut scene = issued(next, "");
        scene.register(0, "boot-1", 1);
        assert_eq!(state(&scene), (false, "why : reboot issued"));
        assert!(matches!(wanted(&scene.reloaded(), 0)[..], [NodeOrder::Reboot { .. }]));
        // The second registration is with a new leader.
        for _ in 0..2 {
            scene.register(0, "boot-2", 1);
            assert_eq!((state(&scene), wanted(&scene.cluster, 0)), (after, vec![]));
        }
    }
}

#[test]
fn a_node_that_does_not_come_back_stays_down() {
    let mut scene = issued(Next::Resume, "");
    scene.later(60_000);
    scene.lead(Body::AdvanceReboots(AdvanceReboots {}));
    assert_eq!((state(&scene), wanted(&scene.cluster, 0)), ((false, "why : reboot timed out"), vec![]));
}

#[test]
fn the_controller_may_run_the_program_instead() {
    let scene = issued(Next::Resume, "SlurmctldParameters=reboot_from_controller");
    assert_eq!(scene.cluster.calls.runnable().next().unwrap().command, ["/r", "n1"]);
    assert_eq!(wanted(&scene.cluster, 0), []);
}
