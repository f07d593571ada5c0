//! Nodes register, fail and return.

use muster_proto::durable::{
    ApplyConfig, ConfirmNodeDead, Device, GresFound, NodeBase, RecordNodeHealth, ReturnNode, SuspectNode, UpdateNode,
    command::Body,
};

use crate::cluster::testing::*;
use crate::cluster::*;

#[test]
fn less_hardware_than_configured_drains_in_slurms_words() {
    let mut scene = Scene::founded();
    let mut small = registration(0, "boot-1", 1, Vec::new());
    small.hardware.as_mut().unwrap().real_memory_mib = 3_999;
    scene.node(Body::RegisterNode(small));
    let node = scene.cluster.nodes.get(0).unwrap();
    assert!(node.row.drain);
    assert_eq!(node.row.reason, "Low RealMemory (reported:3999 < 100.00% of configured:4000)");
}

#[test]
fn a_drain_that_muster_set_by_itself_ends_with_its_cause_and_an_operators_does_not() {
    let mut scene = Scene::founded();
    let mut small = registration(0, "boot-1", 1, Vec::new());
    small.hardware.as_mut().unwrap().real_memory_mib = 3_999;
    scene.node(Body::RegisterNode(small.clone()));
    scene.register(0, "boot-1", 1);
    let row = &scene.cluster.nodes.get(0).unwrap().row;
    assert_eq!((row.drain, row.reason.as_str(), row.drain_auto.as_str()), (false, "", ""));
    scene.node(Body::RegisterNode(small));
    let reason = Some("mine".to_owned());
    let drain = UpdateNode { names: "n1".into(), state: "DRAIN".into(), reason, ..UpdateNode::default() };
    scene.client(0, Body::UpdateNode(drain));
    scene.register(0, "boot-1", 1);
    let row = &scene.cluster.nodes.get(0).unwrap().row;
    assert_eq!((row.drain, row.reason.as_str()), (true, "mine"));
}

#[test]
fn a_node_that_cannot_serve_is_drained_until_it_can_and_another_cause_outlasts_that() {
    let mut scene = Scene::up();
    let epoch = scene.cluster.nodes.get(0).unwrap().row.epoch;
    let mut say = |problem: &str| {
        let (node, problem) = (0, problem.to_owned());
        scene.lead(Body::RecordNodeHealth(RecordNodeHealth { node, epoch, problem, ..RecordNodeHealth::default() }));
        let row = &scene.cluster.nodes.get(0).unwrap().row;
        (row.drain, row.reason.clone())
    };
    assert_eq!(say("munged is dead"), (true, "munged is dead (health check)".to_owned()));
    assert_eq!(say(""), (false, String::new()));
    assert_eq!(say(&"x".repeat(10_000)).1.len(), HEALTH_CHECK.len() + 200);
    say("");
    let reason = Some("mine".to_owned());
    let drain = UpdateNode { names: "n1".into(), state: "DRAIN".into(), reason, ..UpdateNode::default() };
    scene.client(0, Body::UpdateNode(drain));
    let mut say = |problem: &str| {
        let (node, problem) = (0, problem.to_owned());
        scene.lead(Body::RecordNodeHealth(RecordNodeHealth { node, epoch, problem, ..RecordNodeHealth::default() }));
        let row = &scene.cluster.nodes.get(0).unwrap().row;
        (row.drain, row.reason.clone())
    };
    assert_eq!(say("munged is dead"), (true, "mine".to_owned()));
    assert_eq!(say(""), (true, "mine".to_owned()));
}

#[test]
fn a_problem_that_replaces_another_leaves_the_node_drained() {
    let mut scene = Scene::up();
    let epoch = scene.cluster.nodes.get(0).unwrap().row.epoch;
    let mut say = |problem: &str, replaces| {
        let health = RecordNodeHealth { node: 0, epoch, problem: problem.to_owned(), suspicion: None, replaces };
        scene.lead(Body::RecordNodeHealth(health));
        let row = &scene.cluster.nodes.get(0).unwrap().row;
        (row.drain, row.reason.clone())
    };
    say("closed port", false);
    assert_eq!(say("full spool", false), (true, "closed port (health check)".to_owned()));
    assert_eq!(say("full spool", true), (true, "full spool (health check)".to_owned()));
    assert_eq!(say("", true), (false, String::new()));
}

#[test]
fn a_job_can_wait_for_the_devices_that_a_drained_node_lacks() {
    let mut scene = Scene::up();
    let mut short = registration(0, "boot-1", 1, Vec::new());
    let found = GresFound { name: "gpu".to_owned(), count: 1, ..Default::default() };
    short.hardware.as_mut().unwrap().gres = vec![found];
    scene.node(Body::RegisterNode(short));
    let gpus = |scene: &Scene| scene.cluster.inventory().total.gres.values().sum::<u64>();
    assert_eq!(gpus(&scene), 4, "while the node is drained");
    scene.client(
        0,
        Body::UpdateNode(UpdateNode { names: "n1".into(), state: "RESUME".into(), ..UpdateNode::default() }),
    );
    assert_eq!(gpus(&scene), 3, "after an operator has resumed it");
}

#[test]
fn the_inventory_has_the_same_devices_after_a_restart() {
    let conf = CONF.replace("GresTypes=gpu", "GresTypes=gpu,nic");
    let mut scene = Scene::up_with(&conf.replace("Features=slow", "Gres=nic:no_consume:1"));
    let report = |scene: &mut Scene, index: u32, name: &str, devices: Vec<Device>| {
        let mut command = registration(index, "boot-1", 1, Vec::new());
        let found = GresFound { name: name.to_owned(), count: 1, devices, ..GresFound::default() };
        command.hardware.as_mut().unwrap().gres = vec![found];
        assert!(matches!(scene.node(Body::RegisterNode(command)), Outcome::Done(_)));
    };
    let compare = |scene: &Scene, when: &str| {
        assert_eq!(scene.cluster.inventory().node_types, scene.reloaded().inventory().node_types, "{when}");
    };
    report(&mut scene, 0, "gpu", Vec::new());
    compare(&scene, "a node lacks a device");
    let lower = UpdateNode { names: "n1".into(), gres: Some("gpu:1".into()), ..UpdateNode::default() };
    assert!(matches!(scene.client(0, Body::UpdateNode(lower)), Outcome::Done(_)));
    compare(&scene, "an operator has lowered the count to what the node has");
    report(&mut scene, 2, "nic", vec![Device::default()]);
    compare(&scene, "a GRES with no_consume turns out to have a file");
}

#[test]
fn config_overrides_tolerates_it() {
    let mut scene = Scene::with(&format!("SlurmdParameters=config_overrides\n{CONF}"));
    let mut small = registration(0, "boot-1", 1, Vec::new());
    small.hardware.as_mut().unwrap().cpus = 1;
    scene.node(Body::RegisterNode(small));
    assert!(scene.cluster.nodes.get(0).unwrap().is_usable());
}

#[test]
fn a_silent_node_takes_no_work_and_keeps_what_it_has() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    let epoch = scene.cluster.nodes.get(0).unwrap().row.epoch;
    scene.lead(Body::SuspectNode(SuspectNode { node: 0, epoch, silent_ms: 0 }));
    assert_eq!(scene.long_state(sluid), "RUNNING");
    assert!(!scene.cluster.nodes.get(0).unwrap().is_usable());
    scene.register(0, "boot-1", 1);
    assert!(scene.cluster.nodes.get(0).unwrap().is_usable());
}

#[test]
fn return_to_service_decides_who_comes_back() {
    for (service, up) in [(0, false), (1, true), (2, true)] {
        let conf = CONF.replace("ReturnToService=1", &format!("ReturnToService={service}"));
        let mut scene = Scene::up_with(&conf);
        scene.lose(0);
        scene.register(0, "boot-1", 1);
        assert_eq!(scene.cluster.nodes.get(0).unwrap().row.base() == NodeBase::Up, up, "{service}");
    }
}

#[test]
fn an_unexpected_reboot_is_said() {
    let mut scene = Scene::up();
    scene.register(0, "boot-2", 1);
    let node = scene.cluster.nodes.get(0).unwrap();
    assert_eq!((node.row.base(), node.row.reason.as_str()), (NodeBase::Down, "Node unexpectedly rebooted"));
}

#[test]
fn a_name_that_the_configuration_does_not_have_is_refused() {
    let mut scene = Scene::founded();
    let mut other = registration(0, "boot-1", 1, Vec::new());
    other.name = "n9".to_owned();
    assert!(matches!(scene.node(Body::RegisterNode(other)), Outcome::Rejected(answer) if answer.error == 2018));
}

#[test]
fn nodes_keep_their_index_when_the_configuration_changes() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(3, 1)]);
    let without_n4 = CONF.replace("n[3-4]", "n3").replace("n[1-4]", "n[1-3]").replace("Nodes=n4", "Nodes=n3");
    let apply = |scene: &mut Scene, conf: &str| {
        let command = ApplyConfig { files: Some(files(conf)), ..Default::default() };
        scene.client(0, Body::ApplyConfig(command))
    };
    assert!(matches!(apply(&mut scene, &without_n4), Outcome::Done(answer) if answer.version == 2));
    assert!(scene.cluster.nodes.get(3).unwrap().row.removed);
    assert_eq!(scene.long_state(sluid), "RUNNING", "running jobs are not touched");
    assert!(matches!(apply(&mut scene, CONF), Outcome::Done(answer) if answer.version == 3));
    assert!(!scene.cluster.nodes.get(3).unwrap().row.removed && scene.cluster.nodes.iter().count() == 4);
    assert!(matches!(apply(&mut scene, "nonsense"), Outcome::Rejected(_)));
    assert_eq!(scene.cluster.meta().config_version, 3);
}

/// An operator was wrong, or the network came back. What the node has may run twice by then.
#[test]
fn a_node_that_was_confirmed_dead_returns_only_by_registering() {
    let mut scene = Scene::up();
    scene.lose(1);
    let dead = ConfirmNodeDead { name: "n2".to_owned(), why: "it is off".to_owned() };
    assert!(matches!(scene.client(0, Body::ConfirmNodeDead(dead)), Outcome::Done(_)));
    let epoch = scene.cluster.nodes.get(1).unwrap().row.epoch;
    scene.lead(Body::ReturnNode(ReturnNode { node: 1, epoch }));
    assert!(!scene.cluster.nodes.get(1).unwrap().is_usable());
    scene.register(1, "boot-2", 1);
    assert!(scene.cluster.nodes.get(1).unwrap().is_usable());
}

#[test]
fn a_node_that_was_lost_during_a_drain_follows_return_to_service_afterwards() {
    for (service, answers, reason) in [(1, true, ""), (1, false, "Not responding"), (0, true, "Not responding")] {
        let mut scene = Scene::up_with(&format!("{CONF}ReturnToService={service}"));
        scene.cluster.drain_by_itself(0, "sick");
        scene.lose(0);
        if answers {
            scene.lead(Body::ReturnNode(muster_proto::durable::ReturnNode {
                node: 0,
                epoch: scene.cluster.nodes.get(0).unwrap().row.epoch,
            }));
        }
        scene.cluster.lift_drain(0, |_| true);
        let node = scene.cluster.nodes.get(0).unwrap();
        assert_eq!((node.row.reason.as_str(), node.is_usable()), (reason, reason.is_empty()));
    }
}
