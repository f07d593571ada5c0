//! Features of helpers.conf.

use muster_proto::durable::{
    AdvancePower, AdvanceReboots, ApplyConfig, CommitPlan, ConfigFile, FinishCall, RecordFeatures, UpdateNode,
    command::Body,
};

use crate::cluster::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;
use crate::cluster::{Node, Outcome};
use crate::sched::{Limits, Standing};

/// n1 has the features a and b, and reports a.
fn site(more: &str) -> Scene {
    let mut scene = Scene::up();
    let mut files = files(&format!("{CONF}NodeFeaturesPlugins=node_features/helpers\nRebootProgram=/r\n{more}"));
    let text = "NodeName=n1 Feature=a,b Helper=/h\nBootTime=100".into();
    files.files.push(ConfigFile { path: "/etc/slurm/helpers.conf".into(), text });
    scene.client(0, Body::ApplyConfig(ApplyConfig { files: Some(files), ..Default::default() }));
    report(&mut scene, "a");
    scene
}

fn n1(scene: &Scene) -> &Node {
    scene.cluster.nodes.get(0).unwrap()
}

fn report(scene: &mut Scene, active: &str) {
    let (epoch, call) = (n1(scene).row.epoch, n1(scene).helper_call().unwrap().call);
    let (available, active) = (vec!["a".into(), "b".into()], vec![active.into()]);
    scene.lead(Body::RecordFeatures(RecordFeatures { epoch, call, available, active, ..Default::default() }));
}

fn submit(scene: &mut Scene, features: &str) -> u64 {
    scene.submit(changed(batch(), |it| (it.request.features, it.request.mem_per_node_mib) = (features.into(), Some(1))))
}

fn plan(scene: &Scene) -> CommitPlan {
    CommitPlan { placements: Standing::of(&scene.cluster).plan(&Limits::default()).placements, ..Default::default() }
}

fn place_b(scene: &mut Scene) -> u64 {
    let sluid = submit(scene, "b");
    assert!(matches!(scene.lead(Body::CommitPlan(plan(scene))), Outcome::Planned { accepted: 1, .. }));
    sluid
}

fn wait(scene: &mut Scene, seconds: u64) {
    scene.later(seconds * 1_000);
    scene.lead(Body::AdvanceReboots(AdvanceReboots::default()));
}

#[test]
fn only_the_report_after_the_reboot_starts_the_job() {
    for (active, reason) in [("b", ""), ("a", "Failed to set node feature(s): 'b'")] {
        let mut scene = site("");
        place_b(&mut scene);
        report(&mut scene, "b");
        assert!(matches!(wanted(&scene.reloaded(), 0)[..], [NodeOrder::Reboot { .. }]));
        scene.register(0, "boot-2", 1);
        assert!(matches!(wanted(&scene.reloaded(), 0)[..], [NodeOrder::RunHelpers { .. }]) && !n1(&scene).is_usable());
        report(&mut scene, active);
        let starts = matches!(wanted(&scene.cluster, 0)[..], [NodeOrder::PrepareAttempt { .. }]);
        assert_eq!((starts, n1(&scene).row.reason.as_str()), (reason.is_empty(), reason));
    }
}

#[test]
fn neither_a_cycle_nor_an_outdated_plan_changes_features_beside_a_job() {
    let mut scene = site("");
    let [first, second] = ["b", "a"].map(|features| submit(&mut scene, features));
    let outdated = plan(&scene);
    assert_eq!(outdated.placements.iter().map(|it| it.sluid).collect::<Vec<_>>(), [first]);
    scene.place(second, &[(0, 8)]).unwrap();
    let refused = vec![(first, "n1: a feature is not active".to_owned())];
    assert_eq!(scene.lead(Body::CommitPlan(outdated)), Outcome::Planned { accepted: 0, refused });
    assert_eq!(plan(&scene).placements, []);
}

#[test]
fn a_change_outlasts_its_job() {
    let mut scene = site("SlurmctldParameters=reboot_from_controller");
    let sluid = place_b(&mut scene);
    scene.cancel(0, scene.job(sluid).row.job_id);
    scene.refused(sluid, 0, false);
    assert!(n1(&scene).allocations.is_empty() && !n1(&scene).is_usable());
    report(&mut scene, "a");
    assert_eq!(scene.cluster.calls.runnable().next().unwrap().command, ["/r", "n1", "b"]);
}

#[test]
fn boot_time_limits_the_reboot_and_the_wait_for_a_report() {
    for (reboots, reason) in [(true, " : reboot timed out"), (false, "No report of node features within BootTime")] {
        let mut scene = site("");
        place_b(&mut scene);
        if reboots {
            report(&mut scene, "a");
        }
        wait(&mut scene, 90);
        assert!(n1(&scene).is_changing_features());
        wait(&mut scene, 40);
        assert_eq!((n1(&scene).row.reason.as_str(), &*n1(&scene).active_features()), (reason, "fast"));
        assert!(matches!(wanted(&scene.cluster, 0)[..], [NodeOrder::EndAttempt { .. }]));
    }
}

#[test]
fn a_node_that_wakes_changes_only_if_it_lacks_the_feature() {
    for active in ["a", "b"] {
        let mut scene = site("SuspendProgram=/s\nResumeProgram=/w\nSuspendTime=9999");
        let down = UpdateNode { names: "n1".into(), state: "POWER_DOWN".into(), ..Default::default() };
        scene.client(0, Body::UpdateNode(down));
        let advance = |scene: &mut Scene| {
            scene.later(40_000);
            scene.lead(Body::AdvancePower(AdvancePower::default()));
            for id in scene.cluster.calls.runnable().map(|call| call.id).collect::<Vec<_>>() {
                scene.lead(Body::FinishCall(FinishCall { id, ..Default::default() }));
            }
        };
        (0..2).for_each(|_| advance(&mut scene));
        place_b(&mut scene);
        advance(&mut scene);
        assert!(!n1(&scene).is_awake());
        scene.register(0, "boot-2", 1);
        report(&mut scene, active);
        let starts = matches!(wanted(&scene.cluster, 0)[..], [NodeOrder::PrepareAttempt { .. }]);
        assert_eq!((starts, n1(&scene).is_changing_features()), (active == "b", active == "a"));
    }
}

#[test]
fn helpers_conf_may_have_an_include() {
    let mut scene = Scene::up_with(&format!("{CONF}NodeFeaturesPlugins=node_features/helpers\n"));
    scene.add_file("more.conf", "NodeName=n1 Feature=a,b Helper=/h");
    scene.add_file("helpers.conf", "Include more.conf");
    report(&mut scene, "a");
    assert_eq!(n1(&scene).features(), "a,b,fast");
}

#[test]
fn a_node_changes_its_features_only_after_delay_boot() {
    let mut scene = site("SchedulerParameters=delay_boot=2");
    let sluid = submit(&mut scene, "b");
    let mut standing = Standing::of(&scene.cluster);
    for (seconds, starts) in [(0, false), (110, false), (121, true)] {
        standing.catch_up(&scene.cluster, scene.now_ms + seconds * 1_000);
        assert_eq!(standing.plan(&Limits::default()).placements.iter().any(|it| it.sluid == sluid), starts);
    }
    let active = submit(&mut scene, "a");
    assert_eq!(plan(&scene).placements[0].sluid, active);
}
