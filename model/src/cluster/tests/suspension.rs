//! Suspended jobs, and jobs that have the same cores.

use muster_proto::durable::{GiveTurns, JobTarget, QosSettings, RequeueJob, Sharing, command::Body};

use super::preemption::{job, on, schedule, site_with, start, to};
use crate::cluster::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;

const TIERS: &str = "PreemptType=preempt/partition_prio\nPreemptMode=SUSPEND,GANG\n\
    PartitionName=top Nodes=n[1-4] PriorityTier=9\nPartitionName=cheap Nodes=n1 PreemptMode=CANCEL\n";

fn site(lines: &str) -> Scene {
    site_with(lines, QosSettings::default())
}

/// The first letter of each state.
fn states(scene: &Scene, jobs: &[u64]) -> String {
    jobs.iter().map(|sluid| &scene.long_state(*sluid)[..1]).collect()
}

fn finish(scene: &mut Scene, sluid: u64) {
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
}

#[test]
fn a_suspended_job_gives_up_its_cores_but_not_its_memory_and_resumes_when_they_are_free() {
    let mut scene = site("");
    let first = start(&mut scene, changed(job("", 4), |spec| spec.request.set_sharing(Sharing::Exclusive)));
    scene.suspend(first, false);
    let free = &scene.cluster.nodes.get(0).unwrap().free;
    assert_eq!((free.cores.len(), free.mem_mib, free.gres.values().map(|it| it.count).sum()), (4, 3_600, 0u64));
    let second = start(&mut scene, job("", 2));
    scene.suspend(first, true);
    let third = start(&mut scene, job("", 2));
    assert_eq!(states(&scene, &[first, second, third]), "SRP");
    finish(&mut scene, second);
    assert_eq!(states(&scene, &[first, third]), "RP");
}

#[test]
fn the_time_limit_stands_still() {
    let mut scene = site("");
    let sluid = start(&mut scene, job("", 1));
    let end_ms = scene.job(sluid).limit_ends_ms().unwrap();
    for _ in 0..2 {
        scene.suspend(sluid, false);
        scene.later(2_000_000);
    }
    assert_eq!(scene.cluster.due(scene.now_ms, 9), []);
    scene.suspend(sluid, true);
    assert_eq!(scene.job(sluid).limit_ends_ms(), Some(end_ms + 4_000_000));
}

#[test]
fn a_suspended_job_is_cancelled_requeued_held_or_lost_with_its_node() {
    let mut scene = site("");
    let jobs = [1, 1, 1].map(|cpus| start(&mut scene, job("", cpus)));
    jobs.iter().for_each(|sluid| drop(scene.suspend(*sluid, false)));
    scene.cancel(ALICE, 1);
    let target = Some(JobTarget { job_id: 2, ..JobTarget::default() });
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    scene.lose(0);
    assert!(!scene.job(jobs[2]).is_startable(), "its processes may still be there");
    scene.register(0, "boot-2", 1);
    let ends = jobs.map(|it| (scene.long_state(it), scene.job(it).is_held()));
    assert_eq!(ends, [("CANCELLED", false), ("PENDING", true), ("PENDING", false)]);
}

#[test]
fn only_jobs_that_agree_share_cores_and_only_so_many() {
    let shared = || changed(job("", 4), |spec| spec.request.set_sharing(Sharing::Shared));
    for (setting, first, others, expected) in [
        ("NO", shared(), shared(), "RPP"),
        ("YES:2", shared(), shared(), "RRP"),
        ("YES:2", job("", 4), shared(), "RPP"),
        ("YES:2", shared(), job("", 4), "RPP"),
        ("FORCE:1", shared(), shared(), "RPP"),
        ("FORCE", job("", 4), job("", 4), "RRR"),
    ] {
        let mut scene = Scene::up_with(&format!("PartitionName=DEFAULT OverSubscribe={setting}\n{CONF}"));
        let jobs = [first, others.clone(), others].map(|spec| scene.submit(spec));
        schedule(&mut scene);
        assert_eq!(states(&scene, &jobs), expected, "{setting}");
        assert!(scene.place(jobs[2], &[(0, 15)]).is_err(), "apply has the same rule");
    }
}

#[test]
fn the_cores_with_the_fewest_jobs_are_shared_first() {
    let mut scene = site("PartitionName=shared Nodes=n[1-2] OverSubscribe=FORCE:3");
    let jobs = [3, 4, 2, 4, 2].map(|cpus| start(&mut scene, to("shared", on("", job("", cpus)))));
    let part = |sluid| &scene.job(sluid).live_attempt().unwrap().allocation.as_ref().unwrap().nodes[0];
    assert_eq!(jobs.map(|it| (part(it).node, part(it).cores[0])), [(0, 7), (1, 15), (0, 9), (1, 15), (0, 6)]);
}

#[test]
fn victims_resume_by_tier_and_before_waiting_jobs() {
    let mut scene = site(TIERS);
    let jobs = [("debug", 4), ("urgent", 2), ("debug", 1), ("top", 4)];
    let jobs = jobs.map(|(partition, cpus)| start(&mut scene, to(partition, job("", cpus))));
    scene.next_slice();
    assert_eq!(states(&scene, &jobs), "SSPR");
    assert!(matches!(wanted(&scene.cluster, 0)[0], NodeOrder::UpdateAttempt { suspended: true, .. }));
    for (ends, expected) in [(3, "SRPC"), (1, "RCPC")] {
        finish(&mut scene, jobs[ends]);
        schedule(&mut scene);
        assert_eq!(states(&scene, &jobs), expected);
    }
}

#[test]
fn nobody_is_suspended_for_a_job_that_lacks_memory_or_fits_beside_another_preemptor() {
    let mut scene = site(TIERS);
    let low = [2, 2].map(|cpus| start(&mut scene, job("", cpus)));
    let high = [1, 1].map(|cpus| start(&mut scene, to("urgent", job("", cpus))));
    let large = start(&mut scene, to("urgent", changed(job("", 1), |it| it.request.mem_per_cpu_mib = Some(3_500))));
    assert_eq!(states(&scene, &[low[0], low[1], high[0], high[1], large]), "SRRRP");
}

#[test]
fn one_victim_is_suspended_only_when_the_other_has_ended() {
    let mut scene = site(TIERS);
    let low = ["debug", "cheap"].map(|partition| start(&mut scene, to(partition, job("", 2))));
    scene.later(600_000);
    let high = scene.submit(to("urgent", job("", 4)));
    assert_eq!(schedule(&mut scene), [low[1]]);
    assert_eq!(states(&scene, &[low[0], high]), "RP");
    scene.released(low[1], 0);
    schedule(&mut scene);
    assert_eq!(states(&scene, &[low[0], high]), "SR");
}

#[test]
fn a_qos_suspends_until_its_end_but_takes_turns_within_a_partition() {
    for (partition, then) in [("urgent", "SR"), ("debug", "RS")] {
        let low = QosSettings { preempt_mode: Some("gang,suspend".to_owned()), ..QosSettings::default() };
        let mut scene = site_with("PreemptMode=REQUEUE,GANG", low);
        let jobs = [job("low", 4), to(partition, job("high", 4))].map(|spec| start(&mut scene, spec));
        assert_eq!(states(&scene, &jobs), "SR");
        scene.next_slice();
        assert_eq!(states(&scene, &jobs), then);
    }
}

#[test]
fn jobs_of_a_gang_take_turns_once_in_each_slice() {
    let mut scene = site("PreemptMode=GANG\nPartitionName=gang Nodes=n1 OverSubscribe=FORCE:3");
    let jobs = [4, 2, 2, 4].map(|cpus| start(&mut scene, to("gang", job("", cpus))));
    for expected in ["RSSS", "SRRS", "SSSR", "RSSS"] {
        assert_eq!(states(&scene, &jobs), expected);
        scene.next_slice();
        scene.prepare_all();
        scene.lead(Body::GiveTurns(GiveTurns { sluids: jobs.to_vec() }));
    }
}

#[test]
fn no_job_is_suspended_within_its_exempt_time() {
    let mut scene = site("PreemptType=preempt/partition_prio\nPreemptMode=SUSPEND,GANG\nPreemptExemptTime=1\n");
    let low = start(&mut scene, job("", 4));
    let high = start(&mut scene, to("urgent", job("", 4)));
    assert_eq!(states(&scene, &[low, high]), "RP");
    scene.later(60_000);
    schedule(&mut scene);
    assert_eq!(states(&scene, &[low, high]), "SR");
}

#[test]
fn no_qos_suspends_a_job_of_a_higher_tier() {
    for (of_low, of_high, expected) in [("urgent", "debug", "RP"), ("debug", "urgent", "SR")] {
        let mut scene = site("PreemptMode=SUSPEND,GANG\n");
        let low = start(&mut scene, to(of_low, job("low", 4)));
        let high = start(&mut scene, to(of_high, job("high", 4)));
        assert_eq!(states(&scene, &[low, high]), expected);
    }
}
