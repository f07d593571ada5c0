//! Which witnesses a node gets, and which of them the leader needs for proof (docs/internals/failures.md#witnesses).

use muster_proto::durable::{AdvancePower, BeginGeneration, RegisterNode, UpdateNode, WitnessSet, command::Body};

use crate::cluster::testing::*;
use crate::cluster::*;

const LEASE_MS: u64 = 300_000;

/// So many nodes without fence.conf. The first `up` have registered, and have confirmed their witnesses.
fn scene(nodes: u32, up: u32) -> Scene {
    scene_with(nodes, up, "")
}

fn scene_with(nodes: u32, up: u32, more: &str) -> Scene {
    let mut scene = Scene::with(&format!("{CONF}NodeName=n[5-{nodes}] CPUs=4 RealMemory=4000\n{more}"));
    for index in (0..up).cycle().take(4 * up as usize) {
        register(&mut scene, index);
    }
    scene
}

/// The node reports the newest set that it was given.
fn register(scene: &mut Scene, index: u32) {
    let newest = sets(scene, index).pop();
    register_asking(scene, index, newest);
}

fn register_asking(scene: &mut Scene, index: u32, witnesses: Option<WitnessSet>) {
    let command =
        RegisterNode { witnesses, lease_ms: wanted_ms(scene, index), ..registration(index, "boot-1", 1, vec![]) };
    assert!(matches!(scene.node(Body::RegisterNode(command)), Outcome::Done(_)));
}

fn sets(scene: &Scene, index: u32) -> Vec<WitnessSet> {
    scene.cluster.nodes.get(index).unwrap().row.witness_sets.clone()
}

fn members(set: &WitnessSet) -> Vec<u32> {
    set.witnesses.iter().map(|witness| witness.node).collect()
}

fn wanted_ms(scene: &Scene, index: u32) -> u64 {
    scene.cluster.lease_wanted_of_ms(scene.cluster.nodes.get(index).unwrap())
}

fn is_outdated(scene: &Scene, index: u32) -> bool {
    scene.cluster.are_witnesses_outdated(scene.cluster.nodes.get(index).unwrap())
}

#[test]
fn a_node_has_five_witnesses_or_three_and_keeps_no_lease_without_them() {
    for (up, witnesses, lease_ms) in [(3, 0, 0), (4, 3, LEASE_MS), (5, 3, LEASE_MS), (6, 5, LEASE_MS)] {
        let scene = scene(6, up);
        for index in 0..up {
            let members = sets(&scene, index).last().map_or_else(Vec::new, members);
            assert_eq!((members.len(), wanted_ms(&scene, index)), (witnesses, lease_ms), "{up} nodes");
            assert!(!members.contains(&index) && !is_outdated(&scene, index));
        }
    }
    assert_eq!(sets(&scene(5, 5), 0), [], "a tiny cluster");
}

#[test]
fn the_witnesses_of_a_node_are_far_apart() {
    let scene = scene(40, 40);
    let mut members = members(&sets(&scene, 39)[0]);
    members.sort_unstable();
    assert!(members.windows(2).all(|pair| pair[1] - pair[0] > 2), "{members:?}");
}

#[test]
fn a_replaced_set_is_needed_for_proof_until_the_node_reports_the_new_one() {
    let mut scene = scene(8, 8);
    scene.run(batch(), &[(0, 1)]);
    let old = sets(&scene, 0).remove(0);
    scene.lose(old.witnesses[0].node);
    assert!(is_outdated(&scene, 0));
    register(&mut scene, 0);
    let new = sets(&scene, 0).remove(1);
    assert_eq!(members(&new)[..4], members(&old)[1..], "only the lost one is replaced");
    let needed = |scene: &mut Scene| {
        scene.lose(0);
        scene.cluster.provable().remove(0).witnesses
    };
    assert_eq!(needed(&mut scene), [members(&old), members(&new)]);
    register(&mut scene, 0);
    assert_eq!(needed(&mut scene), [members(&new)]);
    register_asking(&mut scene, 0, Some(old));
    assert_eq!(needed(&mut scene), [members(&new)], "a delayed registration");
}

#[test]
fn a_node_gives_up_its_lease_when_most_of_its_witnesses_cannot_be_replaced() {
    let mut scene = scene(6, 4);
    scene.lose(1);
    assert!(!is_outdated(&scene, 0), "two of three are enough");
    scene.lose(2);
    register(&mut scene, 0);
    assert_eq!(wanted_ms(&scene, 0), 0);
}

#[test]
fn after_a_recovery_time_proves_nothing_until_the_node_has_reported_its_witnesses() {
    let mut scene = scene(8, 8);
    scene.run(batch(), &[(0, 1)]);
    scene.lead(Body::BeginGeneration(BeginGeneration {
        generation: 2,
        replica: 70,
        name: "c".into(),
        address: "c:1".into(),
        client_address: "c:2".into(),
        store_id: vec![9; 16].into(),
        ..BeginGeneration::default()
    }));
    scene.lose(0);
    assert_eq!(scene.cluster.provable(), []);
    let unknown = WitnessSet { version: 9, ..sets(&scene, 1).remove(0) };
    register_asking(&mut scene, 0, Some(unknown.clone()));
    scene.lose(0);
    assert_eq!(scene.cluster.provable()[0].witnesses[0], members(&unknown));
}

#[test]
fn proof_needs_one_time_during_which_a_majority_of_each_set_did_not_vouch() {
    let lost = Provable { node: 0, epoch: 1, wait_ms: 100, witnesses: vec![vec![1, 2, 3], vec![2, 3, 4]] };
    let is_over = |silent_ms, times: &[(u32, u64, u64)]| {
        lost.is_over(silent_ms, |witness| {
            let time = times.iter().find(|time| time.0 == witness)?;
            Some(Unvouched { from_ago_ms: time.1, until_ago_ms: time.2 })
        })
    };
    assert!(is_over(110, &[(2, 500, 10), (3, 110, 0)]));
    assert!(!is_over(109, &[(2, 500, 10), (3, 110, 0)]), "the node was heard");
    assert!(!is_over(500, &[(2, 500, 11), (3, 110, 0)]), "each is long enough, but they overlap too little");
    assert!(!is_over(500, &[(1, 500, 0), (2, 500, 0)]), "a minority of the second set");
    assert!(is_over(500, &[(2, 400, 300), (3, 450, 0), (4, 5, 0)]), "long ago is enough");
}

#[test]
fn a_witness_is_asked_at_the_address_that_was_set_at_run_time() {
    let mut scene = scene(6, 6);
    let address = Some("10.0.0.2".into());
    scene.client(0, Body::UpdateNode(UpdateNode { names: "n2".into(), address, ..UpdateNode::default() }));
    register(&mut scene, 0);
    let witnesses = sets(&scene, 0).pop().unwrap().witnesses;
    assert!(witnesses.iter().any(|it| it.name == "n2" && it.address.starts_with("10.0.0.2:")), "{witnesses:?}");
}

#[test]
fn the_witnesses_of_a_lost_node_with_jobs_stay_awake() {
    let mut scene = scene_with(8, 8, "SuspendProgram=/s\nResumeProgram=/r\nSuspendTime=100\n");
    scene.run(batch(), &[(0, 1)]);
    scene.lose(0);
    scene.later(100_000);
    scene.lead(Body::AdvancePower(AdvancePower::default()));
    let mut needed = members(&sets(&scene, 0)[0]);
    needed.sort_unstable();
    assert_eq!((1..8).filter(|index| scene.cluster.nodes.get(*index).unwrap().is_awake()).collect::<Vec<_>>(), needed);
}

#[test]
fn a_node_without_work_gets_its_lease_with_its_first_registration() {
    let mut scene = scene(8, 7);
    scene.node(Body::RegisterNode(RegisterNode { takes_any_lease: true, ..registration(7, "boot-1", 1, vec![]) }));
    assert_eq!(scene.cluster.nodes.get(7).unwrap().row.lease_ms, LEASE_MS);
    assert!(!is_outdated(&scene, 7));
}

#[test]
fn a_registration_needs_no_log_entry_only_if_it_would_change_nothing() {
    use muster_proto::durable::{LoseNode, NodeRow, SuspectNode};

    fn epoch(scene: &Scene, node: u32) -> u64 {
        scene.cluster.nodes.get(node).unwrap().row.epoch
    }
    fn lose(scene: &mut Scene, node: u32) {
        scene.lead(Body::LoseNode(LoseNode {
            node,
            epoch: epoch(scene, node),
            why: "gone".into(),
            ..LoseNode::default()
        }));
    }
    let changes: [(&str, fn(&mut Scene, &mut RegisterNode)); 12] = [
        ("nothing", |_, _| ()),
        ("boot", |_, it| it.boot_id = "boot-2".into()),
        ("spool", |_, it| it.spool_id = vec![9; 16].into()),
        ("daemon", |_, it| it.start_ms = 7),
        ("key", |_, it| it.resume_key = vec![9; 32].into()),
        ("address", |_, it| it.address = "elsewhere:1".into()),
        ("version", |_, it| it.version = "9".into()),
        ("hardware", |_, it| it.hardware.as_mut().unwrap().cpus = 2),
        ("lease", |_, it| it.lease_ms = 0),
        ("suspected", |scene, _| {
            drop(scene.lead(Body::SuspectNode(SuspectNode { node: 0, epoch: epoch(scene, 0), silent_ms: 0 })))
        }),
        ("lost", |scene, _| lose(scene, 0)),
        ("witness lost", |scene, _| lose(scene, members(&sets(scene, 0)[0])[0])),
    ];
    for (what, change) in changes {
        let mut scene = scene(8, 8);
        let witnesses = sets(&scene, 0).pop();
        let mut command = RegisterNode { witnesses, lease_ms: LEASE_MS, ..registration(0, "boot-1", 1, vec![]) };
        change(&mut scene, &mut command);
        let row = |scene: &Scene| NodeRow { registered_ms: 0, ..scene.cluster.nodes.get(0).unwrap().row.clone() };
        let (is_registered, before) = (scene.cluster.is_registered_as(&command), row(&scene));
        scene.node(Body::RegisterNode(command));
        assert_eq!((is_registered, row(&scene) == before), (what == "nothing", what == "nothing"), "{what}");
    }
}
