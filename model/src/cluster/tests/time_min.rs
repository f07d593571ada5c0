//! `--time-min` and `--deadline` shorten time limits.

use super::het::whole;
use crate::cluster::testing::*;

#[test]
fn a_job_gets_the_longest_limit_that_delays_no_planned_start() {
    let mut scene = Scene::up();
    let flexible = |least_s| changed(whole(1, 600), |it| it.timing.time_min_s = least_s);
    scene.run(whole(1, 60), &[(0, 15)]);
    scene.later(30_000);
    scene.submit(whole(4, 10));
    scene.submit(flexible(7_200));
    let sluid = scene.submit(flexible(300));
    assert_eq!(scene.started_by_cycle(), [sluid]);
    assert_eq!(scene.job(sluid).time_limit_s(), Some(59 * 60));
}

#[test]
fn only_the_partition_shortens_it_on_idle_nodes() {
    let mut scene = Scene::up();
    let spec =
        |name: &str| changed(whole(1, 600), |it| (it.timing.time_min_s, it.policy.partitions) = (60, name.into()));
    let sluids = ["short", "debug"].map(|name| scene.submit(spec(name)));
    scene.started_by_cycle();
    assert_eq!(sluids.map(|sluid| scene.job(sluid).time_limit_s()), [Some(1_800), Some(36_000)]);
}

#[test]
fn a_deadline_cuts_a_default_limit_and_ends_a_job_that_asks_for_more() {
    let mut scene = Scene::up();
    let deadline_ms = scene.now_ms + 630_000;
    let spec = |of| {
        changed(of, |it: &mut muster_proto::durable::JobSpec| {
            (it.timing.deadline_ms, it.policy.partitions) = (deadline_ms, "short".into())
        })
    };
    let (open, long) = (scene.submit(spec(batch())), scene.submit(spec(whole(1, 10))));
    scene.later(300_000);
    // Cluster time moves only with a command.
    scene.register(0, "boot-1", 1);
    assert_eq!(scene.started_by_cycle(), [open]);
    assert_eq!((scene.job(open).time_limit_s(), scene.cluster.due(scene.now_ms, 10)), (Some(300), vec![long]));
}

#[test]
fn with_a_soft_limit_a_job_fills_a_gap_and_keeps_its_whole_time() {
    let mut scene = Scene::up_with(&format!("{CONF}SchedulerParameters=time_min_as_soft_limit"));
    scene.run(whole(1, 60), &[(0, 15)]);
    scene.submit(whole(4, 10));
    scene.submit(whole(1, 120));
    let sluid = scene.submit(changed(whole(1, 600), |it| it.timing.time_min_s = 300));
    assert_eq!(scene.started_by_cycle(), [sluid]);
    assert_eq!(scene.job(sluid).time_limit_s(), Some(36_000));
    assert!(scene.started_by_cycle().is_empty(), "the planned start has not moved");
}
