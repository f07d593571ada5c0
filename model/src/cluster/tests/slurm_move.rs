//! While a site moves in stages, the cluster leaves Slurm's job ids and nodes alone.

use muster_proto::durable::{
    AdvanceReboots, DependencyTerm, Import, ImportedUsage, MoveStage, RebootNodes, RequestFence, UpdateNode,
    command::Body, dependency_term, usage_subject,
};

use super::power::calls_after;
use super::usage::{reported, tick};
use crate::accounting::Span;
use crate::cluster::testing::*;
use crate::cluster::*;

const POWER: &str = "SuspendProgram=/s\nResumeProgram=/r\nSuspendTime=100\nRebootProgram=/b\n";

/// n4 has not joined.
fn site(more: &str) -> Scene {
    let mut scene = Scene::with(&format!("AccountingStorageType=accounting_storage/slurmdbd\n{more}{CONF}"));
    for index in 0..3 {
        scene.register(index, "boot-1", 1);
    }
    scene
}

/// Returns the cluster's next job id.
fn import(scene: &mut Scene, next_job_id: u32, is_last: bool) -> u32 {
    let stage = Some(MoveStage { oldest_job_id: 50, is_last });
    scene.client(0, Body::Import(Import { next_job_id, stage, ..Import::default() }));
    scene.reloaded().meta().next_job_id
}

fn set(scene: &mut Scene, names: &str, state: &str, reason: &str) -> Outcome {
    let (names, state, reason) = (names.into(), state.into(), Some(reason.into()));
    scene.client(0, Body::UpdateNode(UpdateNode { names, state, reason, ..UpdateNode::default() }))
}

fn may_follow(scene: &mut Scene, job_id: u32) -> bool {
    let term = DependencyTerm { kind: dependency_term::Kind::AfterAny.into(), job_id, ..DependencyTerm::default() };
    let mut spec = changed(batch(), |spec| spec.dependency.get_or_insert_default().terms.push(term));
    scene.cluster.resolve_dependency(&mut spec).is_ok()
}

#[test]
fn only_the_first_import_leaves_a_gap() {
    let mut scene = site("");
    assert_eq!(import(&mut scene, 100, false), 10_000_100);
    assert_eq!(import(&mut scene, 200, false), 10_000_100);
    assert_eq!(import(&mut site(""), 100, true), 100);
    assert_eq!(import(&mut site("FirstJobId=5000\n"), 100, false), 5_000);
    assert_eq!(import(&mut site("MaxJobId=8000100\n"), 100, false), 4_000_100);
}

#[test]
fn no_job_depends_on_one_of_slurm_until_the_last_import() {
    let mut scene = site("");
    import(&mut scene, 100, false);
    assert_eq!([49, 50, 150, 10_000_100].map(|id| may_follow(&mut scene, id)), [true, false, false, true]);
    import(&mut scene, 200, true);
    import(&mut scene, 200, false);
    assert!(may_follow(&mut scene, 50));
}

#[test]
fn a_node_of_slurm_is_not_suspended_rebooted_or_fenced() {
    let mut scene = site(POWER);
    import(&mut scene, 100, false);
    set(&mut scene, "n3", "DRAIN", "slurm");
    scene.lose(1);
    assert_eq!(calls_after(&mut scene, 100), ["/s n1"]);
    let fence = scene.client(0, Body::RequestFence(RequestFence { name: "n3".into(), ..RequestFence::default() }));
    for outcome in [fence, set(&mut scene, "n4", "POWER_DOWN", "why")] {
        assert!(format!("{outcome:?}").contains("NodeOfSlurm"), "{outcome:?}");
    }
    scene.client(0, Body::RebootNodes(RebootNodes { names: "n[3-4]".into(), ..RebootNodes::default() }));
    assert!(scene.cluster.nodes.iter().all(|node| node.row.reboot.is_none()));
    import(&mut scene, 100, true);
    assert_eq!(calls_after(&mut scene, 1), ["/s n2"]);
}

#[test]
fn without_an_import_no_node_is_suspended_that_has_not_joined_or_was_given_back() {
    let mut scene = site(POWER);
    set(&mut scene, "n2", "DRAIN", "fan");
    set(&mut scene, "n3", "DRAIN", "slurm");
    assert_eq!(calls_after(&mut scene, 100), ["/s n[1-2]"]);
    for state in ["POWER_DOWN", "POWER_DOWN_ASAP", "POWER_DOWN_FORCE"] {
        let outcome = set(&mut scene, "n4", state, "why");
        assert!(format!("{outcome:?}").contains("NodeHasNotJoined"), "{outcome:?}");
    }
    scene.register(3, "boot-1", 1);
    assert_eq!(calls_after(&mut scene, 100), ["/s n4"]);
}

#[test]
fn a_node_that_has_not_joined_can_be_switched_on_and_then_off() {
    let mut scene = site(&format!("{POWER}ResumeFailProgram=/f\n"));
    set(&mut scene, "n4", "POWER_UP", "why");
    assert_eq!(calls_after(&mut scene, 0), ["/r n4"]);
    assert_eq!(calls_after(&mut scene, 60), ["/f n4"]);
    set(&mut scene, "n4", "POWER_DOWN", "why");
    assert_eq!(calls_after(&mut scene, 0), ["/s n4"]);
}

#[test]
fn suspend_program_gets_only_the_cloud_nodes_that_muster_has_started() {
    let mut scene = Scene::with(&format!("{POWER}{CONF}").replace("slow State=UNKNOWN", "slow State=CLOUD"));
    set(&mut scene, "n3", "POWER_UP", "why");
    assert_eq!(calls_after(&mut scene, 0), ["/r n3"]);
    assert!(matches!(set(&mut scene, "n[3-4]", "POWER_DOWN_FORCE", "why"), Outcome::Done(_)));
    assert_eq!(calls_after(&mut scene, 0), ["/s n3"]);
    calls_after(&mut scene, 30);
    assert!(scene.cluster.nodes.get(3).unwrap().is_usable());
}

#[test]
fn a_controller_reboots_no_node_that_has_not_joined() {
    let mut scene = site("RebootProgram=/b\nSlurmctldParameters=reboot_from_controller\n");
    scene.client(0, Body::RebootNodes(RebootNodes { names: "n[3-4]".into(), ..RebootNodes::default() }));
    scene.lead(Body::AdvanceReboots(AdvanceReboots::default()));
    assert_eq!(calls_after(&mut scene, 0), ["/b n3"]);
}

#[test]
fn a_cluster_without_accounting_takes_the_next_job_id_but_no_usage() {
    let mut scene = Scene::with(CONF);
    assert_eq!(import(&mut scene, 100, true), 100);
    let usages = vec![ImportedUsage::default()];
    assert!(matches!(scene.client(0, Body::Import(Import { usages, ..Import::default() })), Outcome::Rejected(_)));
}

#[test]
fn reports_count_no_node_of_slurm() {
    let mut scene = site("");
    import(&mut scene, 100, false);
    set(&mut scene, "n3", "DRAIN", "slurm");
    tick(&mut scene);
    scene.later(3 * 3_600_000);
    tick(&mut scene);
    assert_eq!(reported(&scene, Span::Hour, usage_subject::Kind::Total).into_values().max(), Some(8 * 3_600));
}
