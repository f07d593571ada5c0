//! Power budgets and heat. Each node draws 100 W when idle, 100 W for each core, and 300 W for each GPU.

use muster_dialect::state::Reason;
use muster_proto::durable::power_rule::Selector;
use muster_proto::durable::{JobSpec, NodeReading, PowerRule, QosSettings, RecordReadings, UpdateNode, command::Body};
use proptest::prelude::*;

use super::het::whole;
use super::preemption;
use crate::cluster::Outcome;
use crate::cluster::testing::*;
use crate::sched::{Limits, Standing};

fn rule(name: &str, nodes: &str) -> PowerRule {
    let selector = Some(Selector::Nodes.into());
    PowerRule { name: name.to_owned(), selector, selection: nodes.to_owned(), ..PowerRule::default() }
}

fn budget(name: &str, nodes: &str, watts: u32) -> PowerRule {
    PowerRule { budget_watts: Some(watts), ..rule(name, nodes) }
}

fn set(scene: &mut Scene, rule: PowerRule) {
    let outcome = scene.client(0, Body::SetPowerRule(rule));
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
}

fn powered(mut scene: Scene, watts_of_jobs: u32) -> Scene {
    let site = budget("site", "n[1-4]", 400 + watts_of_jobs);
    set(&mut scene, PowerRule { idle_watts: Some(100), cpu_watts: Some(400), gpu_watts: Some(300), ..site });
    scene
}

fn nodes(scene: &Scene, sluid: u64) -> Vec<u32> {
    scene.job(sluid).live_attempt().iter().flat_map(|it| &it.nodes).map(|part| part.node).collect()
}

/// Submits a job, and returns the nodes that the next cycle gives it.
fn start(scene: &mut Scene, spec: JobSpec) -> Vec<u32> {
    let sluid = scene.submit(spec);
    scene.started_by_cycle();
    nodes(scene, sluid)
}

fn end(scene: &mut Scene, sluid: u64) {
    scene.cancel(0, scene.job(sluid).row.job_id);
    nodes(scene, sluid).into_iter().for_each(|node| drop(scene.released(sluid, node)));
}

fn read_inlet(scene: &mut Scene, node: u32, inlet_celsius: Option<i32>) {
    let epoch = scene.cluster.nodes.get(node).unwrap().row.epoch;
    let readings = vec![NodeReading { node, epoch, inlet_celsius, energy: None }];
    scene.lead(Body::RecordReadings(RecordReadings { readings }));
}

#[test]
fn a_job_counts_for_what_it_states_else_for_its_cores_and_gpus() {
    let watts = |spec| {
        let mut scene = powered(Scene::up(), 9_000);
        start(&mut scene, spec);
        scene.cluster.watts_in_use().unwrap().total
    };
    let with_gpu = changed(batch(), |it| it.request.tres_per_node = "gres:gpu:1".to_owned());
    let stated = changed(whole(2, 5), |it| it.request.options_mut().watts = 70);
    assert_eq!([whole(2, 5), with_gpu, stated].map(watts), [800, 400, 140]);
}

#[test]
fn apply_keeps_the_watts_of_a_job_until_it_has_left_its_node() {
    let mut scene = powered(Scene::up(), 400);
    let (first, second) = (scene.run(batch(), &[(0, 15)]), scene.submit(batch()));
    scene.suspend(first, false);
    assert_eq!(scene.place(second, &[(1, 1)]).unwrap_err(), "the power budget site is used up");
    scene.cancel(0, scene.job(first).row.job_id);
    assert!(scene.place(second, &[(1, 1)]).is_err());
    scene.released(first, 0);
    assert_eq!(scene.place(second, &[(1, 1)]), Ok(()));
}

#[test]
fn backfill_takes_only_watts_that_delay_no_planned_start() {
    let mut scene = powered(Scene::up(), 800);
    let [first, never, wide, _long, short] =
        [whole(1, 10), whole(3, 1), whole(2, 10), whole(1, 11), whole(1, 10)].map(|it| scene.submit(it));
    assert_eq!(scene.started_by_cycle(), [first, short]);
    let shown = [never, wide].map(|it| (scene.job(it).reason(), scene.job(it).row.estimated_start_ms));
    assert_eq!(shown, [(Reason::PowerNotAvail, 0), (Reason::PowerNotAvail, 1_600_000)]);
}

#[test]
fn a_job_that_would_reach_into_a_period_starts_when_that_ends() {
    let mut scene = powered(Scene::up(), 9_000);
    set(&mut scene, PowerRule { start_s: Some(1_600), end_s: Some(2_000), ..budget("peak", "n[1-4]", 0) });
    let flexible = changed(whole(1, 60), |it| it.timing.time_min_s = 60);
    let [long, short, flexible] = [whole(1, 11), whole(1, 10), flexible].map(|it| scene.submit(it));
    assert_eq!(scene.started_by_cycle(), [short, flexible]);
    assert_eq!((scene.job(long).row.estimated_start_ms, scene.job(flexible).time_limit_s()), (2_000_000, Some(600)));
    let (mut standing, limits) = (Standing::of(&scene.cluster), Limits { estimates: false, ..Limits::default() });
    assert!(standing.plan(&limits).placements.is_empty() && !standing.is_due(1_999_000) && standing.is_due(2_000_000));
    standing.catch_up(&scene.cluster, 2_000_000);
    assert_eq!(standing.plan(&limits).placements[0].sluid, long);
}

#[test]
fn a_job_moves_to_another_rack_or_to_nodes_that_draw_less() {
    let mut scene = powered(Scene::up(), 9_000);
    set(&mut scene, budget("rack", "n[1-2]", 600));
    assert_eq!(start(&mut scene, whole(2, 5)), [0, 2]);
    assert_eq!(start(&mut scene, whole(1, 5)), [3]);
    let mut scene = powered(Scene::up(), 500);
    set(&mut scene, PowerRule { cpu_watts: Some(200), ..rule("frugal", "n[3-4]") });
    assert_eq!(start(&mut scene, whole(2, 5)), [2, 3]);
}

#[test]
fn the_components_of_a_job_count_together() {
    let mut scene = powered(Scene::up(), 700);
    let het = scene.submit_het(whole(1, 5), vec![whole(1, 5)]).unwrap();
    assert_eq!(scene.place_het(het, &[(0, 15), (1, 15)]), 0);
    assert_eq!(start(&mut scene, whole(1, 50)), [0], "a job that never fits keeps no watts");
    assert_eq!(scene.job(het).reason(), Reason::PowerNotAvail);
    set(&mut scene, budget("site", "n[1-3]", 1_100));
    scene.started_by_cycle();
    assert_eq!([nodes(&scene, het), nodes(&scene, het + 1)], [[1], [3]]);
}

#[test]
fn a_job_preempts_as_many_others_as_it_needs_for_its_watts() {
    let mut scene = powered(preemption::site_with("", QosSettings::default()), 800);
    let of_qos = |qos: &str| changed(whole(1, 60), |it| it.policy.qos = qos.to_owned());
    let low = [(); 3].map(|()| scene.submit(of_qos("low")));
    preemption::schedule(&mut scene);
    let high = scene.submit(of_qos("high"));
    assert_eq!(preemption::schedule(&mut scene), [low[0]]);
    assert_eq!(preemption::schedule(&mut scene), []);
    scene.released(low[0], 0);
    assert_eq!(scene.started_by_cycle(), [high]);
}

#[test]
fn heavy_jobs_get_the_coolest_nodes_and_light_ones_the_warmest() {
    let mut scene = powered(Scene::up(), 9_000);
    set(&mut scene, PowerRule { gpu_watts: Some(0), ..rule("site", "n[1-4]") });
    (0..).zip([25, 30, 20, 28]).for_each(|(node, celsius)| read_inlet(&mut scene, node, Some(celsius)));
    assert_eq!([whole(1, 5), batch()].map(|it| start(&mut scene, it)), [[2], [1]]);
    set(&mut scene, PowerRule { cooling: Some(1), ..rule("water", "n4") });
    assert_eq!(start(&mut scene, whole(1, 5)), [3]);
}

#[test]
fn a_hot_node_is_usable_when_it_has_cooled_or_is_resumed_without_a_sensor() {
    let mut scene = powered(Scene::up(), 9_000);
    set(&mut scene, PowerRule { max_inlet_celsius: Some(30), ..rule("heat", "n1") });
    let usable = [Some(30), Some(31), Some(29), Some(28), Some(40), None].map(|celsius| {
        read_inlet(&mut scene, 0, celsius);
        scene.cluster.nodes.get(0).unwrap().is_usable()
    });
    assert_eq!(usable, [true, false, false, true, false, false]);
    let resume = UpdateNode { names: "n1".to_owned(), state: "RESUME".to_owned(), ..UpdateNode::default() };
    scene.client(0, Body::UpdateNode(resume));
    assert!(scene.cluster.nodes.get(0).unwrap().is_usable());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_scheduler_that_follows_plans_as_a_new_one_and_within_the_budgets(
        rack_watts in 200u32..1_000,
        moves in prop::collection::vec((1u32..4, 1u32..5, 1u32..20, any::<bool>()), 1..16),
    ) {
        let mut scene = powered(Scene::up(), 900);
        set(&mut scene, budget("rack", "n[1-2]", rack_watts));
        let (mut standing, limits) = (Standing::default(), Limits { estimates: false, ..Limits::default() });
        for (nodes, cores, minutes, ends) in moves {
            let oldest = scene.cluster.jobs.active().next().map(|job| job.sluid()).filter(|_| ends);
            oldest.into_iter().for_each(|sluid| end(&mut scene, sluid));
            scene.submit(changed(whole(nodes, minutes), |it| {
                (it.request.cpus_per_task, it.request.mem_per_cpu_mib) = (cores, Some(100));
            }));
            standing.catch_up(&scene.cluster, 0);
            let plan = standing.plan(&limits);
            prop_assert_eq!(&plan.placements, &Standing::of(&scene.reloaded()).plan(&limits).placements);
            let all = Outcome::Planned { accepted: plan.placements.len() as u32, refused: Vec::new() };
            prop_assert_eq!(scene.lead(Body::CommitPlan(plan)), all);
            let watts = |count| scene.cluster.nodes.iter().take(count).map(|it| 100 + 100 * it.allocated_cpus()).sum::<u32>();
            prop_assert!(watts(2) <= rack_watts && watts(4) <= 1_300);
        }
    }
}
