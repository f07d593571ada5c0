//! External jobs and nodes.

use muster_dialect::conf::node_keys;
use muster_proto::durable::{
    AdoptAttempts, BeginGeneration, CreateNodes, EndAllocation, JobSpec, QosSettings, command::Body,
};
use proptest::prelude::*;

use super::moves::{moves, play};
use super::preemption::site_with;
use crate::cluster::dispatch::wanted;
use crate::cluster::testing::*;
use crate::cluster::*;
use crate::config::PreemptMode;

fn scene() -> Scene {
    Scene::up_with(&format!("{CONF}MaxNodeCount=5\n"))
}

/// A job on all cores of one node.
fn start(scene: &mut Scene, node: u32, awaits_release: bool) -> u64 {
    let spec = changed(JobSpec { awaits_release, ..salloc(1) }, |it| it.request.external = true);
    let Outcome::Done(answer) = scene.client(0, Body::SubmitJob(submission(spec))) else { panic!("refused") };
    scene.place(answer.sluid, &[(node, 0b1111)]).unwrap();
    answer.sluid
}

fn release(scene: &mut Scene, user: u32, sluid: u64) -> bool {
    matches!(scene.client(user, Body::EndAllocation(EndAllocation { sluid, wait_status: 0 })), Outcome::Done(_))
}

#[test]
fn an_external_job_starts_and_ends_without_its_node() {
    let mut scene = scene();
    let sluid = start(&mut scene, 0, false);
    assert_eq!((scene.long_state(sluid), wanted(&scene.cluster, 0)), ("RUNNING", Vec::new()));
    scene.lose(0);
    assert_eq!(scene.long_state(sluid), "NODE_FAIL");
}

#[test]
fn an_external_job_is_cancelled_where_another_would_be_suspended() {
    let lines = "PreemptType=preempt/partition_prio\nPreemptMode=SUSPEND,GANG\n";
    let mut scene = site_with(lines, QosSettings::default());
    let sluid = start(&mut scene, 0, true);
    let (cluster, running) = (&scene.cluster, scene.cluster.party(scene.job(sluid)).unwrap());
    let waiting = changed(running, |it| it.partition = cluster.partitions.get("urgent").unwrap());
    assert_eq!(cluster.preempt_rules().mode(waiting, running), PreemptMode::Cancel);
}

#[test]
fn a_restore_keeps_external_jobs_and_waits_for_no_external_node() {
    let mut scene = scene();
    scene.client(0, Body::CreateNodes(CreateNodes { keys: node_keys("NodeName=n5 State=External").unwrap() }));
    assert!(matches!(scene.register(4, "boot", 1), Outcome::Rejected(_)));
    let sluid = start(&mut scene, 0, false);
    let begin = BeginGeneration { generation: 2, replica: 70, store_id: vec![9; 16].into(), ..Default::default() };
    scene.lead(Body::BeginGeneration(begin));
    assert!(scene.cluster.awaits_nodes());
    for node in 0..4 {
        let epoch = scene.cluster.nodes.get(node).unwrap().row.epoch;
        scene.node(Body::AdoptAttempts(AdoptAttempts { node, epoch, last: true, ..Default::default() }));
    }
    assert!(!scene.cluster.awaits_nodes() && scene.reloaded().nodes.get(4).unwrap().is_usable());
    assert_eq!(scene.long_state(sluid), "RUNNING");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

    /// The moves have cancels, lost nodes, new boots, lost spools and proofs of death.
    #[test]
    fn only_the_release_by_an_administrator_frees_a_job_that_awaits_it(moves in proptest::collection::vec(moves(), 1..120)) {
        let mut scene = scene();
        let (kept, plain) = (start(&mut scene, 0, true), start(&mut scene, 1, false));
        for a_move in &moves {
            play(&mut scene, a_move);
            prop_assert_eq!(scene.cluster.nodes.get(0).unwrap().allocations[&kept].cpus, 4);
            prop_assert!(scene.cluster.jobs.get(plain).is_none_or(|job| job.is_over() == job.state().is_finished()));
        }
        prop_assert!(!release(&mut scene, ALICE, kept) && release(&mut scene, 0, kept) && scene.job(kept).is_over());
        prop_assert_eq!(scene.reloaded().digest(), scene.cluster.digest());
    }
}
