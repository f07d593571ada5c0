//! Power saving and cloud nodes.

use muster_proto::durable::power::State;
use muster_proto::durable::{
    AdvancePower, EndAdoption, FinishCall, JobSpec, NodeBase, RecordNodeHealth, RegisterNode, UpdateNode, command::Body,
};
use proptest::prelude::*;

use crate::cluster::dispatch::{NodeOrder, wanted};
use crate::cluster::testing::*;
use crate::cluster::tests::adoption::restore;
use crate::cluster::tests::moves::{moves, play};
use crate::cluster::*;
use crate::sched::{Limits, Standing};

const PROGRAMS: &str = "SuspendProgram=/s\nResumeProgram=/r\nResumeFailProgram=/f\nSuspendTime=100\n";

fn site(more: &str) -> Scene {
    Scene::up_with(&format!("{CONF}{PROGRAMS}{more}"))
}

fn advance(scene: &mut Scene, seconds: u64) {
    scene.later(seconds * 1_000);
    let is_due = scene.reloaded().is_power_due(&AdvancePower::default(), scene.now_ms);
    let before = scene.cluster.nodes.clone();
    scene.lead(Body::AdvancePower(AdvancePower::default()));
    assert_eq!(is_due, before != scene.cluster.nodes, "a new leader knows what is due");
}

/// Advances, and ends all calls. Returns their command lines.
pub(super) fn calls_after(scene: &mut Scene, seconds: u64) -> Vec<String> {
    advance(scene, seconds);
    let calls: Vec<_> = scene.cluster.calls.runnable().cloned().collect();
    calls.iter().for_each(|call| drop(scene.lead(Body::FinishCall(FinishCall { id: call.id, failed: false }))));
    calls.iter().map(|call| call.command.join(" ")).collect()
}

fn asleep(more: &str) -> Scene {
    let mut scene = site(more);
    calls_after(&mut scene, 100);
    advance(&mut scene, 30);
    scene
}

fn node(scene: &Scene, index: u32) -> &Node {
    scene.cluster.nodes.get(index).unwrap()
}

fn set(scene: &mut Scene, names: &str, state: &str) -> Outcome {
    let (names, state, reason) = (names.into(), state.into(), Some("why".into()));
    scene.client(0, Body::UpdateNode(UpdateNode { names, state, reason, ..UpdateNode::default() }))
}

#[test]
fn sleeping_nodes_replace_a_node_only_if_they_could_take_all_its_jobs() {
    let is_replaceable = |jobs: &[fn(&mut JobSpec)], awake: &str| {
        let mut scene = site(&format!("SuspendExcNodes={awake}\n"));
        for (at, change) in (0..).zip(jobs) {
            scene.run(changed(batch(), change), &[(0, 1 << at)]);
        }
        calls_after(&mut scene, 100);
        advance(&mut scene, 30);
        !scene.cluster.replaceable_by_sleepers(&[node(&scene, 0)]).is_empty()
    };
    let plain: fn(&mut JobSpec) = |_| ();
    let not_again: fn(&mut JobSpec) = |spec| spec.requeue = Some(false);
    let fast: fn(&mut JobSpec) = |spec| spec.request.features = "fast".into();
    let named: fn(&mut JobSpec) = |spec| spec.request.required_nodes = "n1".into();
    assert!(is_replaceable(&[plain, fast], "n1"));
    assert!(!is_replaceable(&[plain], "n[1-4]"), "no node sleeps");
    assert!(!is_replaceable(&[], "n1"), "no job would gain");
    assert!(!is_replaceable(&[plain, not_again], "n1"));
    assert!(!is_replaceable(&[fast], "n[1-2]"), "only slow nodes sleep");
    assert!(!is_replaceable(&[named], "n1"));
}

#[test]
fn a_sleeping_node_replaces_only_one_busy_node() {
    for (awake, replaced) in [("n[1-2]", 2), ("n[1-3]", 0)] {
        let mut scene = site(&format!("SuspendExcNodes={awake}\n"));
        scene.run(batch(), &[(0, 1)]);
        scene.run(batch(), &[(1, 1)]);
        calls_after(&mut scene, 100);
        advance(&mut scene, 30);
        assert_eq!(
            scene.cluster.replaceable_by_sleepers(&[node(&scene, 0), node(&scene, 1)]).len(),
            replaced,
            "{awake}"
        );
    }
}

#[test]
fn a_cloud_node_is_replaceable_only_if_all_its_jobs_may_be_requeued() {
    let mut scene = Scene::with(&format!("{CONF}{PROGRAMS}").replace("slow State=UNKNOWN", "slow State=CLOUD"));
    set(&mut scene, "n3", "POWER_UP");
    calls_after(&mut scene, 0);
    let is_replaceable = |scene: &Scene, index| scene.cluster.is_replaceable_in_cloud(node(scene, index));
    for index in [0, 2] {
        scene.register(index, "boot-1", 1);
        assert!(!is_replaceable(&scene, index), "no job would gain");
        scene.run(batch(), &[(index, 1)]);
    }
    assert_eq!([0, 2].map(|index| is_replaceable(&scene, index)), [false, true]);
    scene.run(changed(batch(), |spec| spec.requeue = Some(false)), &[(2, 2)]);
    assert!(!is_replaceable(&scene, 2));
}

fn waiting_on(scene: &mut Scene, index: u32) -> u64 {
    let sluid = scene.submit(changed(batch(), |spec| spec.timing.time_limit_s = Some(60)));
    scene.place(sluid, &[(index, 1)]).unwrap();
    sluid
}

#[test]
fn idle_nodes_sleep_and_a_job_wakes_one_without_losing_time() {
    let mut scene = site("ResumeTimeout=600");
    scene.run(batch(), &[(3, 1)]);
    assert_eq!(calls_after(&mut scene, 99), [""; 0]);
    assert_eq!(calls_after(&mut scene, 1), ["/s n[1-3]"]);
    assert!(!node(&scene, 0).is_usable());
    advance(&mut scene, 30);
    assert!(matches!(scene.lose(0), Outcome::Stale(_)));
    let sluid = waiting_on(&mut scene, 0);
    assert_eq!(calls_after(&mut scene, 0), ["/r n1"]);
    advance(&mut scene, 599);
    assert_eq!((scene.long_state(sluid), wanted(&scene.cluster, 0)), ("CONFIGURING", vec![]));
    scene.register(0, "boot-2", 2);
    assert!(matches!(wanted(&scene.cluster, 0)[..], [NodeOrder::PrepareAttempt { .. }]));
    scene.held(sluid, 0);
    assert_eq!((scene.long_state(sluid), node(&scene, 0).is_usable()), ("RUNNING", true));
    assert_eq!(scene.job(sluid).limit_ends_ms(), Some(scene.now_ms + 60_000));
}

#[test]
fn a_node_that_does_not_come_is_down_and_its_job_waits_again() {
    let mut scene = asleep("");
    let sluid = waiting_on(&mut scene, 0);
    calls_after(&mut scene, 0);
    assert_eq!(calls_after(&mut scene, 60), ["/f n1"]);
    advance(&mut scene, 1);
    assert_eq!((scene.long_state(sluid), scene.job(sluid).row.restarts), ("PENDING", 1));
    // The late machine gets no order for the old attempt.
    scene.register(0, "boot-2", 1);
    let late = node(&scene, 0);
    assert_eq!((late.row.base(), late.row.reason.as_str()), (NodeBase::Down, "ResumeTimeout reached"));
    assert_eq!(wanted(&scene.cluster, 0), []);
}

#[test]
fn time_without_a_leader_does_not_count_for_resume_timeout() {
    let mut scene = asleep("");
    waiting_on(&mut scene, 0);
    calls_after(&mut scene, 0);
    scene.later(600_000);
    let command = AdvancePower { led_since_ms: scene.now_ms };
    assert!(!scene.cluster.is_power_due(&command, scene.now_ms + 59_999));
    assert!(scene.cluster.is_power_due(&command, scene.now_ms + 60_000));
}

#[test]
fn a_restore_neither_gives_up_nor_suspends_nodes_that_may_run_jobs_by_now() {
    let mut waking = asleep("");
    waiting_on(&mut waking, 0);
    calls_after(&mut waking, 0);
    let mut suspending = site("");
    advance(&mut suspending, 100);
    for mut scene in [waking, suspending] {
        restore(&mut scene);
        assert_eq!(calls_after(&mut scene, 600), [""; 0]);
    }
}

#[test]
fn a_node_that_fell_asleep_after_the_snapshot_can_be_powered_down_and_used() {
    let mut scene = site("");
    restore(&mut scene);
    set(&mut scene, "n1", "POWER_DOWN_FORCE");
    assert_eq!(calls_after(&mut scene, 1), [""; 0]);
    scene.client(0, Body::EndAdoption(EndAdoption { why: "n1 is off".to_owned() }));
    assert_eq!(calls_after(&mut scene, 1), ["/s n1"]);
    advance(&mut scene, 30);
    assert!(node(&scene, 0).is_usable());
}

#[test]
fn after_a_restore_a_cloud_node_may_be_another_machine() {
    let mut scene = Scene::with(&format!("{CONF}{PROGRAMS}").replace("slow State=UNKNOWN", "slow State=CLOUD"));
    set(&mut scene, "n3", "POWER_UP");
    calls_after(&mut scene, 0);
    scene.register(2, "boot-1", 1);
    let (machine, silent_epoch) = (vec![7; 32].into(), Some(node(&scene, 2).row.epoch));
    let hello = Body::RegisterNode(RegisterNode { machine, silent_epoch, ..registration(2, "boot-2", 2, Vec::new()) });
    assert!(matches!(scene.node(hello.clone()), Outcome::Rejected(_)));
    restore(&mut scene);
    assert!(matches!(scene.node(hello), Outcome::Done(_)));
}

#[test]
fn a_node_that_was_refused_before_it_slept_can_be_woken_by_a_job() {
    let mut scene = site("");
    let (epoch, problem) = (node(&scene, 0).row.epoch, format!("{REFUSED}no credential"));
    scene.lead(Body::RecordNodeHealth(RecordNodeHealth { node: 0, epoch, problem, ..RecordNodeHealth::default() }));
    assert!(!node(&scene, 0).is_usable());
    calls_after(&mut scene, 100);
    advance(&mut scene, 30);
    assert!(node(&scene, 0).is_usable());
}

#[test]
fn a_node_whose_port_was_closed_before_it_slept_can_be_woken_by_a_job() {
    let mut scene = site("");
    let (epoch, problem) = (node(&scene, 0).row.epoch, format!("{PORT_UNREACHABLE}timed out"));
    scene.lead(Body::RecordNodeHealth(RecordNodeHealth { node: 0, epoch, problem, ..RecordNodeHealth::default() }));
    assert!(!node(&scene, 0).is_usable());
    calls_after(&mut scene, 100);
    advance(&mut scene, 30);
    assert!(node(&scene, 0).is_usable());
}

#[test]
fn a_job_that_is_cancelled_in_time_wakes_no_node() {
    let mut scene = asleep("");
    let sluid = waiting_on(&mut scene, 0);
    scene.cancel(ALICE, 1);
    assert_eq!(calls_after(&mut scene, 0), [""; 0]);
    assert_eq!(scene.long_state(sluid), "CANCELLED");
}

#[test]
fn a_node_does_not_wake_while_suspend_program_may_still_run() {
    let mut scene = site("");
    advance(&mut scene, 100);
    advance(&mut scene, 30);
    waiting_on(&mut scene, 0);
    assert!(matches!(scene.register(0, "boot-2", 1), Outcome::Rejected(_)));
    assert_eq!(calls_after(&mut scene, 1), ["/s n[1-4]"]);
    assert!(matches!(scene.register(0, "boot-1", 1), Outcome::Rejected(_)), "the old daemon wakes nothing");
    assert_eq!(calls_after(&mut scene, 1), ["/r n1"]);
}

#[test]
fn rates_and_exclusions_hold() {
    let mut scene = site("SuspendRate=3");
    assert_eq!([100, 59, 1].map(|seconds| calls_after(&mut scene, seconds).concat()), ["/s n[1-3]", "", "/s n4"]);
    let mut scene = asleep("ResumeRate=1\nResumeTimeout=600");
    set(&mut scene, "n[1-2]", "POWER_UP");
    assert_eq!([0, 59, 1].map(|seconds| calls_after(&mut scene, seconds).concat()), ["/r n1", "", "/r n2"]);
    let mut scene = site("SuspendExcNodes=n[1-3]:1\nSuspendExcStates=DRAIN");
    set(&mut scene, "n1", "DRAIN");
    assert_eq!(calls_after(&mut scene, 100), ["/s n[3-4]"]);
}

#[test]
fn operators_power_down_now_soon_or_by_force() {
    let mut scene = site("");
    let jobs = [0, 1, 2].map(|index| scene.run(batch(), &[(index, 1)]));
    for (name, state) in [("n[1,4]", "POWER_DOWN"), ("n2", "POWER_DOWN_ASAP"), ("n3", "POWER_DOWN_FORCE")] {
        set(&mut scene, name, state);
    }
    assert_eq!(calls_after(&mut scene, 0), ["/s n4"]);
    assert_eq!([0, 1, 2].map(|index| node(&scene, index).is_usable()), [true, false, false]);
    assert_eq!(jobs.map(|sluid| scene.long_state(sluid)), ["RUNNING", "RUNNING", "COMPLETING"]);
    for (index, sluid) in (0..).zip(jobs) {
        scene.exit(sluid, index, BATCH, 0);
        scene.released(sluid, index);
    }
    assert_eq!(calls_after(&mut scene, 0), ["/s n[1-3]"]);
    set(&mut scene, "ALL", "RESUME");
    assert!((0..4).all(|index| node(&scene, index).is_usable() && !node(&scene, index).is_awake()));
}

#[test]
fn a_lost_node_is_suspended_only_after_proof_and_may_become_idle_then() {
    let mut scene = site("SuspendExcNodes=n[2-4]\nSlurmctldParameters=idle_on_node_suspend");
    scene.run(batch(), &[(0, 1)]);
    scene.lose(0);
    set(&mut scene, "n1", "POWER_DOWN");
    assert_eq!(calls_after(&mut scene, 1_000), [""; 0]);
    scene.register(0, "boot-2", 1);
    set(&mut scene, "n1", "DOWN");
    assert_eq!(calls_after(&mut scene, 0), ["/s n1"]);
    advance(&mut scene, 30);
    assert!(node(&scene, 0).is_usable());
}

#[test]
fn a_cloud_node_starts_asleep_and_returns_as_another_machine() {
    let mut scene = Scene::with(&format!("{CONF}{PROGRAMS}").replace("slow State=UNKNOWN", "slow State=CLOUD"));
    for machine in [7, 8] {
        assert_eq!(node(&scene, 2).power().state(), State::PoweredDown);
        set(&mut scene, "n3", "POWER_UP");
        calls_after(&mut scene, 0);
        let hello = registration(2, &format!("boot-{machine}"), machine, Vec::new());
        let hello = RegisterNode { machine: vec![machine; 32].into(), peer_host: format!("10.0.0.{machine}"), ..hello };
        scene.node(Body::RegisterNode(hello.clone()));
        assert!(node(&scene, 2).is_reachable() && node(&scene, 2).is_usable());
        assert_eq!(node(&scene, 2).row.node_addr, hello.peer_host);
        calls_after(&mut scene, 100);
        advance(&mut scene, 30);
        assert_eq!(node(&scene, 2).row.node_addr, "");
    }
    assert!(node(&scene, 0).is_awake(), "a node that never registered stays on");
}

#[test]
fn a_machine_with_too_little_memory_does_not_get_its_jobs() {
    let mut scene = asleep("");
    let sluid = waiting_on(&mut scene, 0);
    calls_after(&mut scene, 0);
    let mut hello = registration(0, "boot-2", 1, Vec::new());
    hello.hardware.as_mut().unwrap().real_memory_mib = 10;
    scene.node(Body::RegisterNode(hello));
    assert_eq!(scene.long_state(sluid), "COMPLETING");
}

#[test]
fn awake_nodes_are_preferred_even_if_the_job_then_needs_more_of_them() {
    let mut scene = asleep("SuspendExcNodes=n[3-4]");
    let nodes = |scene: &Scene| -> Vec<u32> {
        let plan = Standing::of(&scene.cluster).plan(&Limits::default());
        plan.placements[0].allocation.as_ref().unwrap().nodes.iter().map(|share| share.node).collect()
    };
    scene.run(on_nodes(2), &[(2, 3), (3, 3)]);
    scene.submit(changed(batch(), |spec| (spec.request.ntasks, spec.request.mem_per_node_mib) = (4, Some(1))));
    assert_eq!(nodes(&scene), [2, 3]);
    set(&mut scene, "n3", "DRAIN");
    assert_eq!(nodes(&scene), [0]);
}

#[test]
fn a_list_is_changed_where_it_can_be_and_the_others_are_named() {
    let mut scene = Scene::up();
    set(&mut scene, "n[1,4]", "DRAIN");
    let Outcome::Rejected(answer) = set(&mut scene, "ALL", "RESUME") else { panic!("two nodes are not drained") };
    assert_eq!(answer.message, "not changed: n[2-3] (changed: 2 of 4 nodes)");
    assert!((0..4).all(|index| node(&scene, index).is_usable()));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, failure_persistence: None, ..ProptestConfig::default() })]

    /// `Scene` checks all invariants after each command.
    #[test]
    fn invariants_hold_while_nodes_sleep_and_wake(moves in prop::collection::vec((moves(), 0..32usize), 1..120)) {
        let mut scene = Scene::up_fenced(&format!("{CONF}{PROGRAMS}").replace("Time=100", "Time=10"), FENCE);
        for (a_move, dice) in &moves {
            play(&mut scene, a_move);
            match ["POWER_UP", "POWER_DOWN", "POWER_DOWN_ASAP", "POWER_DOWN_FORCE"].get(dice / 2) {
                Some(state) => drop(set(&mut scene, ["n1", "n[2-3]"][dice % 2], state)),
                None if dice % 2 == 0 => drop(calls_after(&mut scene, 5)),
                None => {}
            }
        }
        prop_assert_eq!(scene.replayed().digest(), scene.cluster.digest());
    }
}

#[test]
fn a_job_with_no_requeue_outlasts_a_node_that_does_not_come_only_if_the_site_says_so() {
    for (word, state) in [("requeue_on_resume_failure", "PENDING"), ("bf_continue", "NODE_FAIL")] {
        let mut scene = asleep(&format!("SchedulerParameters={word}\n"));
        let sluid = scene.submit(changed(batch(), |spec| spec.requeue = Some(false)));
        scene.place(sluid, &[(0, 1)]).unwrap();
        calls_after(&mut scene, 0);
        calls_after(&mut scene, 60);
        advance(&mut scene, 1);
        assert_eq!(scene.long_state(sluid), state);
    }
}

#[test]
fn neither_jobs_nor_operators_exceed_max_powered_nodes() {
    let mut scene = asleep("SlurmctldParameters=max_powered_nodes=2");
    assert!(!matches!(set(&mut scene, "n[1-3]", "POWER_UP"), Outcome::Done(_)));
    assert!(matches!(set(&mut scene, "n4", "POWER_UP"), Outcome::Done(_)));
    let jobs = [3, 1, 1, 1].map(|nodes| scene.submit(super::het::whole(nodes, 10)));
    assert_eq!(scene.started_by_cycle(), jobs[1..3]);
    assert_eq!(scene.job(jobs[0]).reason(), muster_dialect::state::Reason::MaxPoweredUpNodes);
    assert_eq!(calls_after(&mut scene, 1), ["/r n[1,4]"]);
}

#[test]
fn a_power_action_runs_for_its_request_only() {
    let mut scene =
        site("PowerAction=hard Location=slurmctld Program=\"/h -f\"\nPowerAction=own Location=slurmd Program=/o");
    for (action, is_known) in [("none", false), ("own", false), ("HARD", true)] {
        let update = UpdateNode {
            names: "n1".into(),
            state: "POWER_DOWN".into(),
            power_action: action.into(),
            ..UpdateNode::default()
        };
        assert_eq!(matches!(scene.client(0, Body::UpdateNode(update)), Outcome::Done(_)), is_known);
    }
    set(&mut scene, "n2", "POWER_DOWN");
    assert_eq!(calls_after(&mut scene, 1), ["/s n2", "/h -f n1"]);
    advance(&mut scene, 30);
    waiting_on(&mut scene, 0);
    assert_eq!(calls_after(&mut scene, 1), ["/r n1"]);
}
