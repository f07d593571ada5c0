//! What apply checks of topologies, and the places of nodes.

use muster_proto::durable::{
    Allocation, CommitPlan, CreateStep, JobSpec, Placement, Sharing, StepSpec, UpdateNode, command::Body,
};

use super::updates::schedule;
use crate::cluster::testing::*;
use crate::cluster::{FEATURE_LEVEL_MIN, Outcome};

const YAML: &str = "- {topology: racks, block: {blocks: [{block: a, nodes: 'n[1-2]'}, {block: b, nodes: 'n[3-4]'}]}}
- {topology: fabric, tree: {switches: [{switch: top, children: s1}, {switch: s1, nodes: 'n[1-4]'}]}}";
const MISFIT: &str = "the allocation does not fit the topology";

fn scene() -> Scene {
    let mut scene = Scene::up();
    scene.add_file("topology.yaml", YAML);
    scene
}

fn moves(scene: &mut Scene, names: &str, places: &str) -> bool {
    let update = UpdateNode { names: names.into(), topology: Some(places.into()), ..UpdateNode::default() };
    matches!(scene.client(0, Body::UpdateNode(update)), Outcome::Done(_))
}

#[test]
fn a_job_is_split_over_blocks_only_in_segments() {
    let mut scene = Scene::up();
    scene.add_file("topology.yaml", YAML);
    let whole = scene.submit(on_nodes(2));
    assert_eq!(scene.place(whole, &[(1, 2), (2, 2)]).unwrap_err(), MISFIT);
    let split = scene.submit(changed(on_nodes(2), |it| it.tuning.get_or_insert_default().segment_size = 1));
    assert_eq!(scene.place(split, &[(1, 2), (2, 2)]), Ok(()));
}

#[test]
fn a_block_stays_blocked_until_there_is_proof_that_its_job_has_ended() {
    let mut scene = scene();
    scene.run(batch(), &[(3, 1)]);
    let sluid = scene.submit(changed(batch(), |it| it.request.set_sharing(Sharing::Topo)));
    let mut starts_on = |node| {
        let allocation =
            Some(Allocation { exclusive_topology: Some("racks".into()), ..allocation("debug", &[(node, 15)]) });
        let plan = CommitPlan {
            placements: vec![Placement { sluid, allocation, ..Placement::default() }],
            ..CommitPlan::default()
        };
        matches!(scene.lead(Body::CommitPlan(plan)), Outcome::Planned { accepted: 1, .. })
    };
    assert_eq!([starts_on(2), starts_on(0)], [false, true]);
    scene.held(sluid, 0);
    scene.lose(0);
    assert_eq!(scene.reloaded().nodes, scene.cluster.nodes);
    let other = scene.submit(batch());
    assert_eq!(scene.place(other, &[(1, 1)]).unwrap_err(), "n2: another job has its block or switch");
    scene.register(0, "boot-2", 1);
    assert_eq!(scene.place(other, &[(1, 1)]), Ok(()));
}

#[test]
fn a_node_moves_only_to_places_that_can_exist() {
    let mut scene = scene();
    for wrong in
        ["racks", "racks:c", "racks:a:b", "x:a", "racks:a,racks:b", "fabric:top", "fabric:s2", "fabric:top:s[2]"]
    {
        assert!(!moves(&mut scene, "n2", wrong), "{wrong}");
    }
    assert!(moves(&mut scene, "n2", "racks:b,fabric:top:row:s2"));
    assert_eq!(scene.reloaded().inventory().topologies["fabric"].path_to(1), "top.row.s2");
    let sluid = scene.submit(on_nodes(2));
    assert_eq!(scene.place(sluid, &[(0, 1), (1, 1)]).unwrap_err(), MISFIT);
    assert_eq!(scene.place(sluid, &[(1, 1), (2, 1)]), Ok(()));
}

fn nodes_of(scene: &Scene, sluid: u64) -> Vec<u32> {
    scene.job(sluid).live_attempt().unwrap().nodes.iter().map(|part| part.node).collect()
}

/// The nodes that a job gets in an idle cluster with this word of `TopologyParam`. `None`: it is refused.
fn in_tree(word: &str, switches: &str, spec: JobSpec) -> Option<Vec<u32>> {
    let mut scene = Scene::up_with(&format!("{CONF}TopologyParam={word}\n"));
    scene.add_file("topology.yaml", &format!("- {{topology: t, tree: {{switches: [{switches}]}}}}"));
    let Outcome::Done(answer) = scene.try_submit(spec) else { return None };
    schedule(&mut scene);
    Some(nodes_of(&scene, answer.sluid))
}

#[test]
fn an_optional_tree_holds_only_for_jobs_that_ask_for_switches() {
    let apart = "{switch: a, nodes: 'n[1,3]'}, {switch: b, nodes: 'n[2,4]'}";
    assert_eq!(in_tree("RouteTree", apart, on_nodes(3)), None);
    assert_eq!(in_tree("TopoOptional", apart, on_nodes(3)), Some(vec![0, 1, 2]));
    let close = changed(on_nodes(2), |it| it.request.options_mut().switches = 1);
    assert_eq!(in_tree("TopoOptional", apart, close), Some(vec![0, 2]));
}

#[test]
fn a_dragonfly_spreads_only_the_jobs_that_no_leaf_holds() {
    let tree = "{switch: top, children: 'a,b,c'}, {switch: a, nodes: 'n[1-2]'}, \
        {switch: b, nodes: n3}, {switch: c, nodes: n4}";
    assert_eq!(in_tree("RouteTree", tree, on_nodes(3)), Some(vec![0, 1, 2]));
    assert_eq!(in_tree("Dragonfly", tree, on_nodes(3)), Some(vec![0, 2, 3]));
    assert_eq!(in_tree("Dragonfly", tree, on_nodes(2)), Some(vec![0, 1]));
}

#[test]
fn a_component_with_exclusive_topo_shares_its_block_with_no_other_one() {
    let alone = || changed(batch(), |it| it.request.set_sharing(Sharing::Topo));
    for (first, second, node) in [(batch(), batch(), 1), (alone(), batch(), 2), (batch(), alone(), 2)] {
        let mut scene = scene();
        let sluid = scene.submit_het(first, vec![second]).unwrap();
        schedule(&mut scene);
        assert_eq!([nodes_of(&scene, sluid), nodes_of(&scene, sluid + 1)], [[0], [node]]);
    }
}

#[test]
fn functions_stand_for_the_nodes_of_a_feature_or_a_block() {
    let inventory = scene().cluster.inventory();
    for (list, nodes) in [
        ("feature{slow},n1,n3", Some("n[1,3-4]")),
        ("feature{none}", Some("")),
        ("block{b}", Some("n[3-4]")),
        ("blockwith{n2}", Some("n[1-2]")),
        ("switch{s1}", None),
        ("rack{a}", None),
        ("n2,n1", None),
    ] {
        assert_eq!(inventory.expand_functions(list).as_deref(), nodes, "{list}");
    }
}

#[test]
fn from_level_15_ranks_follow_the_topology_although_the_request_does_not_ask() {
    let mut scene = Scene::up_at(FEATURE_LEVEL_MIN, CONF);
    let switches = "{switch: top, children: 'a,b'}, {switch: a, nodes: 'n[1,3]'}, {switch: b, nodes: 'n[2,4]'}";
    scene.add_file("topology.yaml", &format!("- {{topology: t, tree: {{switches: [{switches}]}}}}"));
    let sluid = scene.run(on_nodes(3), &[(0, 1), (1, 1), (2, 1)]);
    let first_tasks = |scene: &mut Scene| {
        let spec = StepSpec {
            step_id: u32::MAX,
            ntasks: 3,
            overlap: true,
            distribution: "block".into(),
            ..StepSpec::default()
        };
        let outcome =
            scene.client(ALICE, Body::CreateStep(CreateStep { sluid, spec: Some(spec), ..Default::default() }));
        let Outcome::Done(answer) = outcome else { panic!("{outcome:?}") };
        let job = scene.job(sluid);
        let record = job.step_record(job.step(answer.step_id).unwrap());
        Vec::from_iter(record.nodes.iter().map(|place| place.first_task))
    };
    assert_eq!(first_tasks(&mut scene), [None; 3]);
    scene.raise_level();
    assert_eq!(first_tasks(&mut scene), [Some(0), Some(2), Some(1)]);
}
