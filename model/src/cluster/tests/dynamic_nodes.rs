//! Nodes that are in no file. Here they are n3 and n4.

use muster_dialect::conf::node_keys;
use muster_dialect::errno::{self, SlurmError};
use muster_proto::durable::{
    ApplyConfig, ConfirmNodeDead, CreateNodes, DeleteNodes, JoinRole, RegisterNode, command::Body,
};
use proptest::prelude::*;

use crate::cluster::tables::deleted_nodes::DELETED_NODES_MAX;
use crate::cluster::testing::*;
use crate::cluster::tests::joining;
use crate::cluster::tests::moves::{moves, play};
use crate::cluster::*;

const HARDWARE: &str = "CoresPerSocket=4 RealMemory=4000";

fn conf(lines: &str) -> String {
    let globals = CONF.split("NodeName").next().unwrap();
    format!("{globals}MaxNodeCount=6\nNodeName=n[1-2] {HARDWARE}\nPartitionName=debug Nodes=ALL Default=YES\n{lines}")
}

fn scene() -> Scene {
    let mut scene = Scene::up_with(&conf(""));
    assert_eq!([2, 3].map(|index| join(&mut scene, index, 1)), [Ok(2), Ok(3)]);
    scene
}

fn result(outcome: Outcome) -> Result<u32, SlurmError> {
    match outcome {
        Outcome::Done(answer) => Ok(answer.count),
        Outcome::Rejected(answer) => Err(SlurmError::new(answer.error)),
        other => panic!("{other:?}"),
    }
}

/// Returns the index that the node gets.
fn join(scene: &mut Scene, number: u32, start_ms: u64) -> Result<u32, SlurmError> {
    join_with(scene, RegisterNode { start_ms, ..registration(number, "boot-1", 1, vec![]) })
}

fn join_with(scene: &mut Scene, command: RegisterNode) -> Result<u32, SlurmError> {
    let dynamic_keys = node_keys(&format!("NodeName={} {HARDWARE}", command.name)).unwrap();
    result(scene.node(Body::RegisterNode(RegisterNode { dynamic_keys, ..command })))
}

fn create(scene: &mut Scene, line: &str) -> Result<u32, SlurmError> {
    result(scene.client(0, Body::CreateNodes(CreateNodes { keys: node_keys(line).unwrap() })))
}

fn delete(scene: &mut Scene, names: &str) -> Result<u32, SlurmError> {
    result(scene.client(0, Body::DeleteNodes(DeleteNodes { names: names.to_owned() })))
}

fn configure(scene: &mut Scene, lines: &str) -> Result<u32, SlurmError> {
    result(scene.client(0, Body::ApplyConfig(ApplyConfig { files: Some(files(&conf(lines))), ..Default::default() })))
}

fn members(cluster: &Cluster) -> Vec<u32> {
    cluster.partitions.get("debug").unwrap().nodes.iter().copied().collect()
}

#[test]
fn a_new_node_keeps_the_same_cores_for_the_system_after_a_restart() {
    let mut scene = scene();
    configure(&mut scene, "SchedulerParameters=spec_cores_first\n").unwrap();
    create(&mut scene, &format!("NodeName=n5 {HARDWARE} CoreSpecCount=1 State=FUTURE")).unwrap();
    for cluster in [&scene.cluster, &scene.reloaded()] {
        let cores = cluster.nodes.by_name("n5").unwrap().total_for_jobs().core_set();
        assert_eq!(Vec::from_iter(cores.iter()), [1, 2, 3]);
    }
}

#[test]
fn a_lost_node_is_deleted_only_after_proof() {
    let mut scene = scene();
    scene.run(batch(), &[(2, 1)]);
    scene.lose(2);
    assert_eq!(delete(&mut scene, "n[3-4]"), Err(errno::ESLURM_NODES_BUSY));
    scene.client(0, Body::ConfirmNodeDead(ConfirmNodeDead { name: "n3".to_owned(), why: "off".to_owned() }));
    assert_eq!(delete(&mut scene, "n[3-4]"), Ok(0));
    assert_eq!(members(&scene.cluster), [0, 1]);
}

#[test]
fn a_name_returns_as_a_new_node_with_a_new_daemon_and_its_newest_key() {
    let mut scene = scene();
    scene.cluster.edit_node(2, |row| row.key = vec![2; 32].into());
    delete(&mut scene, "n3").unwrap();
    assert_eq!(join(&mut scene, 2, 1), Err(errno::ESLURM_INVALID_NODE_NAME));
    let with_key = |key| RegisterNode { node_key: vec![key; 32].into(), ..registration(2, "boot-1", 1, vec![]) };
    assert_eq!(join_with(&mut scene, with_key(1)), Err(errno::ESLURM_ACCESS_DENIED));
    assert_eq!(join_with(&mut scene, with_key(2)), Ok(4));
    assert_eq!(scene.cluster.nodes.by_name("n3").unwrap().row.key[..], [2; 32]);
    assert_eq!(members(&scene.reloaded()), [0, 1, 3, 4]);
}

#[test]
fn a_refusal_creates_no_node() {
    let mut scene = scene();
    let before = scene.cluster.nodes.clone();
    for (line, error) in [
        ("d[1-3]", errno::ESLURM_NODE_TABLE_FULL),
        ("n[4-5]", errno::ESLURM_NODE_ALREADY_EXISTS),
        ("d1 Topology=a:b", errno::ESLURM_REQUESTED_TOPO_CONFIG_UNAVAILABLE),
        ("d1 State=DOWN", errno::ESLURM_INVALID_NODE_STATE),
    ] {
        assert_eq!(create(&mut scene, &format!("State=FUTURE NodeName={line}")), Err(error), "{line}");
    }
    for line in ["d1,d1", "d1,default", "-d", "../d", "d[1-5000]", "d1 CPUs=0", "d1 Prolog=/x"] {
        assert_eq!(
            create(&mut scene, &format!("State=FUTURE NodeName={line}")),
            Err(errno::ESLURM_INVALID_NODE_NAME),
            "{line}"
        );
    }
    assert_eq!(join_with(&mut scene, registration(4, "", 1, vec![])), Err(errno::ESLURM_ACCESS_DENIED));
    assert_eq!(scene.cluster.nodes, before);
}

#[test]
fn the_files_take_over_a_node_with_its_job() {
    let mut scene = scene();
    let sluid = scene.run(batch(), &[(2, 1)]);
    let line = format!("NodeName=n3 {HARDWARE} Weight=9\n");
    assert_eq!(configure(&mut scene, &format!("{line}NodeSet=n4 Feature=a")), Err(errno::ESLURM_INVALID_NODE_NAME));
    assert!(scene.cluster.nodes.get(2).unwrap().is_dynamic());
    configure(&mut scene, &line).unwrap();
    assert_eq!((scene.cluster.nodes.get(2).unwrap().weight(), scene.long_state(sluid)), (9, "RUNNING"));
    assert_eq!(delete(&mut scene, "n3"), Err(errno::ESLURM_INVALID_NODE_STATE));
    assert_eq!(members(&scene.cluster), [0, 1, 2, 3]);
}

#[test]
fn sets_partitions_and_power_saving_follow_as_if_the_files_were_read() {
    let mut scene = scene();
    let lines = "MaxNodeCount=9\nSuspendProgram=/s\nResumeProgram=/r\nSuspendTime=50\nSuspendExcNodes=a:1,d2\n\
        NodeSet=a Feature=x Nodes=n1\nNodeSet=b Nodes=n2,all\nPartitionName=p Nodes=a SuspendTime=9\nPartitionName=q Nodes=b";
    configure(&mut scene, lines).unwrap();
    assert_eq!(create(&mut scene, "NodeName=a State=CLOUD"), Err(errno::ESLURM_INVALID_NODE_NAME));
    for (line, deleted) in [("d[1-3] Features=x,y Port=1-3", "n3,d1"), ("e[1-2] NodeAddr=h[1-2]", "d3")] {
        create(&mut scene, &format!("State=CLOUD NodeName={line}")).unwrap();
        delete(&mut scene, deleted).unwrap();
        let reloaded = scene.reloaded();
        assert_eq!(reloaded.config().unwrap().conf, scene.cluster.config().unwrap().conf);
        assert_eq!(reloaded.nodes, scene.cluster.nodes);
    }
}

#[test]
fn a_hundred_thousand_nodes_leave_rows_and_the_work_of_a_registration_flat() {
    let mut scene = scene();
    configure(&mut scene, "MaxNodeCount=1002").unwrap();
    let sluid = scene.run(batch(), &[(2, 1)]);
    scene.exit(sluid, 2, BATCH, 0);
    scene.released(sluid, 2);
    scene.client(0, joining::token("secret", JoinRole::Node, 0, ""));
    let enroll = |scene: &mut Scene, name: &str, key| {
        let epoch = scene.cluster.nodes.by_name(name).unwrap().row.epoch;
        assert!(matches!(scene.lead(joining::node("secret", name, key, Some(epoch))), Outcome::Done(_)));
    };
    enroll(&mut scene, "n4", 1);
    enroll(&mut scene, "n4", 2);
    delete(&mut scene, "n[3-4]").unwrap();
    scene.checks = false;
    let parsed = |scene: &Scene| scene.cluster.config().unwrap().conf.cluster_name.as_ptr();
    for round in 100..200 {
        create(&mut scene, &format!("NodeName=r{round}-[1-999] State=FUTURE")).unwrap();
        enroll(&mut scene, &format!("r{round}-1"), 1);
        let before = parsed(&scene);
        join(&mut scene, round, 1).unwrap();
        // A registration looks at the nodes of the table, and neither parses nor copies the configuration.
        assert_eq!((scene.cluster.nodes.iter().count(), parsed(&scene)), (1_002, before));
        delete(&mut scene, &format!("r{round}-[1-999],n{}", round + 1)).unwrap();
        let rows = scene.disk.keys().filter(|(table, _)| *table == Table::Nodes).count();
        assert_eq!(rows, 3 + DELETED_NODES_MAX.min(1 + 1_000 * (round as usize - 99)));
    }
    assert!(scene.reloaded().nodes == scene.cluster.nodes && scene.cluster.check().is_empty());
    assert_eq!(scene.cluster.nodes.name_in(scene.job(sluid).newest_attempt().unwrap(), 2), Some("n3"));
    let revoked = RegisterNode { node_key: vec![1; 32].into(), ..registration(3, "boot-1", 1, vec![]) };
    assert_eq!(join_with(&mut scene, revoked), Err(errno::ESLURM_ACCESS_DENIED));
    assert_eq!(join(&mut scene, 2, 2), Ok(100_004));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn invariants_hold_while_nodes_come_and_go(steps in proptest::collection::vec((moves(), 0..40u8, 2..6u32), 1..120)) {
        let mut scene = scene();
        for (start_ms, (a_move, change, number)) in (2..).zip(steps) {
            play(&mut scene, &a_move);
            let name = format!("n{}", number + 1);
            let _ = match change {
                0 | 1 => join(&mut scene, number, start_ms),
                2..=4 => delete(&mut scene, &name),
                5 => create(&mut scene, &format!("NodeName={name} {HARDWARE} State=CLOUD")),
                6 => configure(&mut scene, &format!("NodeName=n{} {HARDWARE}", 5 + number % 2)),
                _ => continue,
            };
        }
        let (digest, reloaded) = (scene.cluster.digest(), scene.reloaded());
        prop_assert_eq!((scene.replayed().digest(), reloaded.digest()), (digest, digest));
        prop_assert_eq!(members(&reloaded), members(&scene.cluster));
        prop_assert!(reloaded.config().unwrap().conf == scene.cluster.config().unwrap().conf);
        prop_assert!(reloaded.nodes == scene.cluster.nodes);
    }
}

#[test]
fn a_dynamic_node_keeps_its_listed_cores() {
    let mut scene = Scene::up_with(&conf(""));
    let line = |list| format!("NodeName=n3 {HARDWARE} State=FUTURE CpuSpecList={list}");
    assert_eq!(create(&mut scene, &line("99")), Err(errno::ESLURM_INVALID_NODE_NAME));
    assert!(create(&mut scene, &line("0")).is_ok());
    assert_eq!(scene.reloaded().nodes.get(2).unwrap().line, scene.cluster.nodes.get(2).unwrap().line);
}

#[test]
fn a_dynamic_node_restricts_cores() {
    let mut scene = Scene::up_with(&conf(""));
    let line = format!("NodeName=n3 {HARDWARE} State=FUTURE RestrictedCoresPerGPU=1");
    assert!(create(&mut scene, &line).is_ok());
}
