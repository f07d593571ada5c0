//! Heterogeneous jobs start together or not at all.

use muster_proto::durable::{CommitPlan, JobSpec, Placement, SubmitJob, command::Body};

use crate::cluster::Outcome;
use crate::cluster::testing::*;
use crate::sched::{Limits, Standing};

impl Scene {
    /// The sluid of the first component; `None`: refused.
    pub(super) fn submit_het(&mut self, first: JobSpec, components: Vec<JobSpec>) -> Option<u64> {
        match self.client(ALICE, Body::SubmitJob(SubmitJob { components, ..submission(first) })) {
            Outcome::Done(answer) => Some(answer.sluid),
            _ => None,
        }
    }

    /// One node for each component. Returns the number of accepted placements.
    pub(super) fn place_het(&mut self, first: u64, nodes: &[(u32, u8)]) -> u32 {
        let place = |(sluid, node): (u64, &(u32, u8))| Placement {
            sluid,
            allocation: Some(allocation("debug", &[*node])),
            ..Placement::default()
        };
        let plan = CommitPlan { placements: (first..).zip(nodes).map(place).collect(), ..CommitPlan::default() };
        let Outcome::Planned { accepted, .. } = self.lead(Body::CommitPlan(plan)) else { panic!("not a plan") };
        accepted
    }

    /// A cycle of a new leader. Returns the jobs that start.
    pub(super) fn started_by_cycle(&mut self) -> Vec<u64> {
        let plan = Standing::of(&self.reloaded()).plan(&Limits::default());
        let sluids: Vec<u64> = plan.placements.iter().map(|placement| placement.sluid).collect();
        assert_eq!(
            self.lead(Body::CommitPlan(plan)),
            Outcome::Planned { accepted: sluids.len() as u32, refused: vec![] }
        );
        sluids
    }
}

/// All four cores of so many nodes.
pub(super) fn whole(nodes: u32, minutes: u32) -> JobSpec {
    changed(on_nodes(nodes), |it| (it.request.cpus_per_task, it.timing.time_limit_s) = (4, Some(minutes * 60)))
}

#[test]
fn apply_accepts_all_components_or_none() {
    let mut scene = Scene::up();
    scene.run(batch(), &[(1, 1)]);
    let first = scene.submit_het(batch(), vec![batch()]).unwrap();
    for nodes in [&[(0, 1)][..], &[(0, 1), (1, 1)], &[(0, 1), (0, 1)]] {
        assert_eq!(scene.place_het(first, nodes), 0, "{nodes:?}");
    }
    assert_eq!(scene.place_het(first, &[(0, 1), (1, 2)]), 2);
    scene.held(first, 0);
    assert_eq!(scene.long_state(first), "CONFIGURING");
    scene.held(first + 1, 1);
    assert_eq!([first, first + 1].map(|it| scene.job(it).step(BATCH).is_some()), [true, false]);
}

#[test]
fn a_refused_component_leaves_nothing() {
    let mut scene = Scene::up();
    let unknown = changed(batch(), |it| it.policy.partitions = "none".into());
    assert_eq!(scene.submit_het(batch(), vec![batch(), unknown]), None);
    assert_eq!((scene.cluster.jobs.len(), scene.cluster.blobs.iter().count()), (0, 0));
}

#[test]
fn licenses_count_for_all_components_together() {
    let mut scene = Scene::up();
    let licensed = || changed(batch(), |it| it.request.licenses = "matlab".into());
    scene.run(licensed(), &[(3, 1)]);
    let first = scene.submit_het(licensed(), vec![licensed()]).unwrap();
    assert!(scene.started_by_cycle().is_empty());
    assert_eq!(scene.place_het(first, &[(0, 1), (1, 1)]), 0);
}

#[test]
fn a_lost_node_requeues_all_components_and_none_starts_before_the_proof() {
    let mut scene = Scene::up();
    let first = scene.submit_het(batch(), vec![batch()]).unwrap();
    scene.started_by_cycle();
    scene.prepare_all();
    scene.lose(1);
    scene.later(200_000);
    scene.released(first, 0);
    assert!(scene.job(first).is_startable() && scene.started_by_cycle().is_empty());
    scene.register(1, "boot-2", 1);
    assert_eq!(scene.started_by_cycle(), [first, first + 1]);
}

#[test]
fn a_component_leaves_the_nodes_that_a_later_one_needs() {
    let mut scene = Scene::up();
    let fast = changed(on_nodes(2), |it| it.request.features = "fast".into());
    let first = scene.submit_het(on_nodes(2), vec![fast]).unwrap();
    assert_eq!(scene.started_by_cycle(), [first, first + 1]);
}

#[test]
fn later_jobs_use_the_nodes_of_any_component_only_until_the_common_start() {
    let mut scene = Scene::up();
    let running = scene.run(whole(1, 60), &[(0, 15)]);
    let first = scene.submit_het(whole(2, 10), vec![whole(2, 10)]).unwrap();
    scene.submit(whole(1, 90));
    let short = scene.submit(whole(3, 30));
    assert_eq!(scene.started_by_cycle(), [short]);
    scene.prepare_all();
    for (sluid, nodes) in [(running, 0..1), (short, 1..4)] {
        scene.exit(sluid, nodes.start, BATCH, 0);
        nodes.for_each(|node| drop(scene.released(sluid, node)));
    }
    assert_eq!(scene.started_by_cycle(), [first, first + 1]);
}

#[test]
fn a_waiting_one_does_not_block_plain_jobs_that_are_like_its_first_component() {
    let mut scene = Scene::up();
    scene.run(whole(1, 60), &[(0, 15)]);
    scene.submit_het(whole(1, 10), vec![whole(3, 10)]).unwrap();
    let plain = scene.submit(whole(1, 10));
    assert_eq!(scene.started_by_cycle(), [plain]);
}

#[test]
fn bf_hetjob_prio_chooses_among_the_priorities_of_the_components() {
    let niced = |nodes, nice| changed(whole(nodes, 10), |it| it.policy.nice = nice);
    for (words, other_nice, is_first) in [
        ("min", 700, false),
        ("avg", 700, true),
        ("avg", 300, false),
        ("max", 300, true),
        ("max,bf_hetjob_immediate", 300, false),
    ] {
        let mut scene = Scene::up_with(&format!("{CONF}SchedulerParameters=bf_hetjob_prio={words}"));
        let first = scene.submit_het(niced(2, 0), vec![niced(2, 1_000)]).unwrap();
        scene.submit(niced(4, other_nice));
        assert_eq!(scene.started_by_cycle().contains(&first), is_first, "{words} {other_nice}");
    }
}
