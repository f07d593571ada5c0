//! What past usage means for jobs, and when it is forgotten.

use muster_dialect::state::Reason;
use muster_proto::durable::{ApplyConfig, LimitKind, QosSettings, command::Body};

use super::limits::{ENFORCED, flagged, job, reason, schedule, set_limit, set_qos, site, site_with};
use super::usage::{tick, used};
use crate::accounting::Group;
use crate::cluster::testing::*;
use crate::sched::{Limits, Standing};

fn conf(more: &str) -> String {
    let all = format!("{more}\nPriorityDecayHalfLife=0\nPriorityWeightFairshare=3000\n{ENFORCED}{CONF}");
    all.replace("priority/basic", "priority/multifactor").replace(",safe", "")
}

/// Without `safe`, and without decay.
pub(super) fn multifactor(more: &str) -> Scene {
    site_with(&conf(more))
}

/// One CPU for so long. Then fair share is computed.
fn spend(scene: &mut Scene, user: &str, seconds: u64) {
    let sluid = scene.run(job(user, 1), &[(0, 1)]);
    scene.later(seconds * 1_000);
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
    tick(scene);
}

#[test]
fn running_jobs_end_when_their_minutes_are_used_up_except_with_safe() {
    for (mut scene, kind, tres, expected) in [
        (multifactor(""), LimitKind::GrpTresMins, "cpu", "TIMEOUT"),
        (multifactor(""), LimitKind::GrpWall, "", "TIMEOUT"),
        (site(), LimitKind::GrpTresMins, "cpu", "RUNNING"),
    ] {
        let jobs = [("alice", 0), ("bob", 1)].map(|(user, node)| scene.run(job(user, 1), &[(node, 1)]));
        set_limit(&mut scene, "alice", kind, tres, 2);
        set_limit(&mut scene, "bob", LimitKind::GrpTresMins, "gres/gpu", 0);
        for (ms, expected) in [(119_000, "RUNNING"), (5_000, expected)] {
            scene.later(ms);
            tick(&mut scene);
            assert_eq!(jobs.map(|it| scene.job(it).state().long()), [expected, "RUNNING"]);
        }
    }
}

#[test]
fn jobs_wait_while_their_fair_share_is_below_the_threshold() {
    let mut scene = multifactor("");
    set_qos(&mut scene, "normal", QosSettings { usage_threshold: Some(500_000), ..flagged("EnforceUsageThreshold") });
    spend(&mut scene, "alice", 10);
    let waits = scene.submit(job("alice", 1));
    assert_eq!((reason(&scene, waits), schedule(&mut scene)), (Some(Reason::QosUsageThreshold), vec![]));
    spend(&mut scene, "bob", 20);
    assert_eq!(schedule(&mut scene), [waits]);
}

#[test]
fn usage_is_forgotten_at_midnight_except_with_no_decay() {
    let mut scene = multifactor("PriorityUsageResetPeriod=daily");
    set_qos(&mut scene, "normal", flagged("NoDecay"));
    spend(&mut scene, "alice", 10);
    for (now_ms, expected) in [(86_399_000, 10), (86_400_000, 0)] {
        scene.now_ms = now_ms;
        tick(&mut scene);
        assert_eq!((used(&scene, "physics", ""), scene.cluster.usages.get(Group::Qos(1)).wall_s), (expected, 10));
    }
    spend(&mut scene, "alice", 7);
    assert_eq!(used(&scene, "physics", ""), 7);
    let files = Some(files(&conf("PriorityUsageResetPeriod=NOW")));
    scene.client(0, Body::ApplyConfig(ApplyConfig { files, ..Default::default() }));
    assert_eq!(used(&scene, "physics", ""), 0);
}

#[test]
fn a_changed_submit_filter_does_not_reset_usage() {
    let mut scene = multifactor("PriorityUsageResetPeriod=NOW");
    spend(&mut scene, "alice", 7);
    let version = scene.cluster.meta().config_version;
    let files = Some(files(&conf("PriorityUsageResetPeriod=NOW\n# another version")));
    let source = "/etc/slurm/job_submit.lua".to_owned();
    scene.client(0, Body::ApplyConfig(ApplyConfig { files, source, ..Default::default() }));
    assert_eq!((scene.cluster.meta().config_version, used(&scene, "physics", "")), (version + 1, 7));
}

#[test]
fn with_incr_only_a_job_keeps_its_best_fair_share_and_is_not_written() {
    let mut scene = multifactor("PriorityFlags=INCR_ONLY");
    spend(&mut scene, "bob", 10);
    let [risen, kept] = ["bob", "alice"].map(|user| scene.submit(job(user, 1)));
    let (mut standing, before) = (Standing::of(&scene.cluster), [risen, kept].map(|it| scene.job(it).clone()));
    spend(&mut scene, "alice", 20);
    let [low, high] = ["alice", "bob"].map(|user| scene.submit(job(user, 1)));
    let of = |sluid| scene.job(sluid).priority(&scene.reloaded().priorities(), scene.now_ms);
    assert!(of(risen) == of(high) && of(kept) == of(high) && of(low) < of(high));
    assert_eq!(before, [risen, kept].map(|it| scene.job(it).clone()));
    standing.follow(standing.look(&scene.cluster, scene.now_ms));
    let order: Vec<u64> = standing.plan(&Limits::default()).placements.iter().map(|it| it.sluid).collect();
    assert_eq!(order, [risen, kept, high, low]);
}
