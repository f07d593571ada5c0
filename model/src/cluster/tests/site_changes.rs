//! Administrators change the site while the scheduler follows it, and between a plan and its entry.

use std::sync::Arc;

use muster_dialect::conf::node_keys;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AccountingChange, AddQos, ApplyConfig, AssociationSettings, ChangeAccounting, CommitPlan, CreateNodes, DeleteNodes,
    DeleteReservation, JobSpec, LimitKind, ModifyQos, NameChanges, NameListChange, PutReservation, QosSettings,
    ReservationFlag, UpdateNode, UpdatePartition, command::Body,
};
use proptest::prelude::*;
use proptest::sample::select;

use super::accounting::{account, change, limits, modify_account, texts, users};
use super::moves::{Move, moves, play};
use crate::cluster::testing::*;
use crate::cluster::*;
use crate::sched::{Limits, Standing};

fn conf(lines: &str) -> String {
    let conf = CONF.replace("priority/basic", "priority/multifactor");
    format!(
        "{conf}AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=limits\nMaxNodeCount=9\n\
         PreemptType=preempt/qos\nPreemptMode=CANCEL\nPriorityWeightAssoc=700\nPriorityWeightFairshare=300\n\
         PriorityWeightJobSize=900\nPriorityWeightPartition=500\nPriorityWeightQOS=800\nPartitionName=all Nodes=ALL\n{lines}"
    )
}

/// alice is in lattice below physics, and bob in art. The QOS high preempts normal.
fn site() -> Scene {
    let mut scene = Scene::up_with(&conf(""));
    let preempt = Some(NameChanges { add: texts("normal"), ..NameChanges::default() });
    let settings = Some(QosSettings { preempt, priority: Some(10), ..QosSettings::default() });
    let accounts = [account("physics art", ""), account("lattice", "physics")];
    let others =
        [users("alice", "lattice"), users("bob", "art"), Change::AddQos(AddQos { names: texts("high"), settings })];
    change(&mut scene, 0, accounts.into_iter().chain(others)).unwrap();
    scene
}

fn job(user: u32, partitions: &str, qos: &str, features: &str, tasks: u32) -> JobSpec {
    changed(batch(), |spec| {
        (spec.identity.uid, spec.identity.user_name) = (user, if user == ALICE { "alice" } else { "bob" }.into());
        (spec.policy.partitions, spec.policy.qos, spec.request.features) =
            (partitions.into(), qos.into(), features.into());
        (spec.request.ntasks, spec.request.mem_per_cpu_mib, spec.timing.time_limit_s) = (tasks, Some(100), Some(900));
    })
}

fn features(node: &str, list: &str) -> Body {
    let list = Some(list.to_owned());
    Body::UpdateNode(UpdateNode {
        names: node.into(),
        features: list.clone(),
        active_features: list,
        ..Default::default()
    })
}

fn drain(node: &str) -> Body {
    let reason = Some("test".into());
    Body::UpdateNode(UpdateNode { names: node.into(), state: "DRAIN".into(), reason, ..Default::default() })
}

fn partition(name: &str, key: &str, value: &str) -> Body {
    let keys = [(key.to_owned(), value.to_owned())].into();
    Body::UpdatePartition(UpdatePartition { name: name.into(), keys, ..Default::default() })
}

fn accounts(change: Change) -> Body {
    Body::ChangeAccounting(ChangeAccounting { changes: vec![AccountingChange { change: Some(change) }] })
}

fn max_jobs(account: &str, jobs: u64) -> Body {
    accounts(modify_account(account, |it| it.settings = limits(&[(LimitKind::MaxJobs, jobs)])))
}

fn reserve(name: &str, nodes: &str, user: (&str, u32), flags: &[ReservationFlag]) -> Body {
    Body::PutReservation(PutReservation {
        name: name.into(),
        create: true,
        start_ms: Some(1_000_000),
        duration_s: Some(36_000),
        nodes: Some(nodes.into()),
        users: Some(NameListChange { names: texts(user.0), uids: vec![user.1], ..NameListChange::default() }),
        add_flags: flags.iter().map(|flag| (*flag).into()).collect(),
        ..PutReservation::default()
    })
}

/// One of each kind, and most with their opposite.
fn changes() -> Vec<Body> {
    let weight =
        |weight| Body::UpdateNode(UpdateNode { names: "n1".into(), weight: Some(weight), ..Default::default() });
    let association = |name, settings| accounts(modify_account(name, |it| it.settings = Some(settings)));
    let priority = |priority| AssociationSettings { priority: Some(priority), ..Default::default() };
    let qos = |name, priority| {
        let settings = Some(QosSettings { priority: Some(priority), ..QosSettings::default() });
        accounts(Change::ModifyQos(ModifyQos { names: texts(name), settings }))
    };
    let configure = |lines| Body::ApplyConfig(ApplyConfig { files: Some(files(&conf(lines))), ..Default::default() });
    let node = "NodeName=d1 CoresPerSocket=8 RealMemory=4000 State=CLOUD Features=fast";
    vec![
        features("n1", "slow"),
        features("n[1,3]", "fast"),
        features("n[1-2]", "other"),
        weight(0),
        weight(9),
        partition("debug", "State", "DOWN"),
        partition("debug", "State", "UP"),
        partition("debug", "MaxTime", "10"),
        partition("debug", "MaxTime", "60"),
        partition("debug", "AllowAccounts", "physics"),
        partition("debug", "Nodes", "n[2-4]"),
        partition("short", "PriorityJobFactor", "7"),
        partition("all", "PriorityJobFactor", "3"),
        partition("all", "PriorityTier", "2"),
        partition("all", "QOS", "high"),
        association("physics", priority(5)),
        association("art", priority(3)),
        association("art", AssociationSettings { shares: Some(9), ..Default::default() }),
        accounts(modify_account("art", |it| it.parent = Some("physics".into()))),
        accounts(users("carol", "art")),
        max_jobs("physics", 1),
        max_jobs("physics", 9),
        qos("normal", 4),
        qos("high", 50),
        reserve("r1", "n[2-3]", ("alice", ALICE), &[ReservationFlag::IgnoreJobs]),
        reserve("r1", "n4", ("bob", BOB), &[ReservationFlag::IgnoreJobs, ReservationFlag::Magnetic]),
        Body::DeleteReservation(DeleteReservation { name: "r1".into(), groups: Vec::new() }),
        Body::CreateNodes(CreateNodes { keys: node_keys(node).unwrap() }),
        Body::DeleteNodes(DeleteNodes { names: "d1".into() }),
        configure("PriorityFavorSmall=YES\n"),
        configure("PriorityWeightAge=100\nPriorityFlags=NO_FAIR_TREE\n"),
    ]
}

fn make(scene: &mut Scene, change: Body) {
    let outcome = scene.client(0, change.clone());
    assert!(matches!(outcome, Outcome::Done(_)), "{change:?}: {outcome:?}");
}

fn plan(scene: &Scene) -> CommitPlan {
    Standing::of(&scene.cluster).plan(&Limits::default())
}

/// Plans, makes the change, and then commits the plan. Returns how many jobs have started.
fn commit_after(scene: &mut Scene, change: Body) -> u32 {
    let plan = plan(scene);
    make(scene, change);
    let Outcome::Planned { accepted, .. } = scene.lead(Body::CommitPlan(plan)) else { panic!("no plan") };
    accepted
}

#[test]
fn a_change_reads_no_waiting_job_again() {
    let is_of_configuration = |it: &Body| matches!(it, Body::ApplyConfig(_));
    for change in changes().into_iter().filter(|it| !is_of_configuration(it)) {
        let mut scene = site();
        scene.submit(job(ALICE, "debug", "normal", "fast", 1));
        let standing = Standing::of(&scene.cluster);
        scene.client(0, change.clone());
        assert_eq!(standing.look(&scene.cluster, 0).jobs_read(), 0, "{change:?}");
    }
}

#[test]
fn fair_share_is_computed_again_only_for_a_change_that_can_alter_it() {
    let mut scene = site();
    let mut is_kept = |change| {
        let before = scene.cluster.priorities().accounts.fair_shares.clone();
        make(&mut scene, change);
        Arc::ptr_eq(&before, &scene.cluster.priorities().accounts.fair_shares)
    };
    assert!(
        is_kept(max_jobs("physics", 1)) && is_kept(features("n1", "slow")) && is_kept(partition("all", "MaxTime", "9"))
    );
    assert!(!is_kept(accounts(users("carol", "art"))));
    assert!(!is_kept(accounts(modify_account("art", |it| it.parent = Some("physics".into())))));
}

#[test]
fn an_outdated_plan_starts_no_job_on_a_node_without_its_features() {
    let cases = [("fast", "slow", 0), ("fast", "fast,new", 1), ("[fast|slow]", "slow", 0), ("[fast*2]", "slow", 0)];
    for (constraint, new, started) in cases {
        let mut scene = site();
        scene.submit(changed(job(ALICE, "debug", "normal", constraint, 2), |it| {
            it.request.min_nodes = 2;
        }));
        assert_eq!(commit_after(&mut scene, features("n1", new)), started, "{constraint}");
    }
}

#[test]
fn an_outdated_plan_starts_no_job_under_an_overlapping_reservation() {
    let mut scene = site();
    make(&mut scene, reserve("r1", "n1", ("alice", ALICE), &[]));
    scene.submit(changed(job(ALICE, "debug", "normal", "", 1), |it| it.policy.reservation = "r1".into()));
    assert_eq!(plan(&scene).placements.len(), 1);
    assert_eq!(commit_after(&mut scene, reserve("r2", "n1", ("bob", BOB), &[ReservationFlag::Overlap])), 0);
}

#[test]
fn an_outdated_plan_preempts_only_for_a_job_that_can_still_start() {
    let maintenance = reserve("r1", "n1", ("bob", BOB), &[ReservationFlag::IgnoreJobs]);
    let in_vain =
        [features("n1", "slow"), drain("n1"), partition("debug", "State", "DOWN"), max_jobs("physics", 0), maintenance];
    for (change, preempts) in in_vain.into_iter().map(|it| (it, false)).chain([(features("n2", "slow"), true)]) {
        let mut scene = site();
        let victim = scene.run(job(BOB, "debug", "normal", "", 4), &[(0, 15)]);
        scene.submit(changed(job(ALICE, "debug", "high", "fast", 4), |it| it.request.required_nodes = "n1".into()));
        assert_eq!(plan(&scene).preempts.len(), 1);
        commit_after(&mut scene, change.clone());
        assert_eq!(scene.long_state(victim) != "RUNNING", preempts, "{change:?}");
    }
}

#[test]
fn an_outdated_plan_ends_no_job_for_an_immediate_one() {
    let mut scene = site();
    let victim = scene.run(job(BOB, "debug", "normal", "", 4), &[(0, 15)]);
    let high = changed(job(ALICE, "debug", "high", "", 4), |it| it.request.required_nodes = "n1".into());
    scene.submit(changed(high, |it| it.timing.immediate = true));
    commit_after(&mut scene, features("n4", "new"));
    assert_eq!(scene.long_state(victim), "RUNNING");
}

#[test]
fn a_change_that_is_undone_at_once_sets_no_class_aside() {
    let mut scene = site();
    scene.submit(changed(job(ALICE, "debug", "normal", "", 1), |it| it.request.required_nodes = "n1".into()));
    let mut standing = Standing::of(&scene.cluster);
    let plan = standing.plan(&Limits::default());
    make(&mut scene, drain("n1"));
    let Outcome::Planned { refused, accepted: 0 } = scene.lead(Body::CommitPlan(plan)) else { panic!("not refused") };
    standing.note_refused(refused);
    make(&mut scene, Body::UpdateNode(UpdateNode { names: "n1".into(), state: "RESUME".into(), ..Default::default() }));
    standing.catch_up(&scene.cluster, 0);
    assert_eq!(standing.leave_out_refused(), []);
}

#[test]
fn an_immediate_job_outlives_one_outdated_plan() {
    for (change, state) in [(features("n2", "fast"), "RUNNING"), (features("n2", "other"), "FAILED")] {
        let mut scene = site();
        make(&mut scene, features("n2", "slow"));
        scene.run(job(BOB, "debug", "normal", "", 4), &[(0, 15)]);
        let sluid = scene.submit(changed(job(ALICE, "debug", "normal", "fast", 1), |it| it.timing.immediate = true));
        let mut standing = Standing::of(&scene.cluster);
        for (change, expected) in [(change, "PENDING"), (features("n4", "new"), state)] {
            standing.catch_up(&scene.cluster, 0);
            let plan = standing.plan(&Limits::default());
            make(&mut scene, change);
            scene.lead(Body::CommitPlan(plan));
            scene.prepare_all();
            assert_eq!(scene.long_state(sluid), expected);
        }
    }
}

#[derive(Clone, Debug)]
enum Deed {
    Submit(Box<JobSpec>),
    Change(Box<Body>),
    Other(Move),
}

fn deed() -> impl Strategy<Value = Deed> {
    let owner = (select(&[ALICE, BOB][..]), select(&["normal", "normal", "high"][..]));
    let place = (select(&["debug", "all", "short,debug"][..]), select(&["", "", "fast", "[fast|slow]"][..]));
    let submit = (owner, place, 1u32..14, 0..6).prop_map(|((user, qos), (partitions, features), tasks, kind)| {
        let mut spec = job(user, partitions, qos, features, tasks);
        spec.policy.reservation = if kind == 0 { "r1" } else { "" }.into();
        Deed::Submit(Box::new(spec))
    });
    prop_oneof![5 => submit, 5 => select(changes()).prop_map(|it| Deed::Change(Box::new(it))), 3 => moves().prop_map(Deed::Other)]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..ProptestConfig::default() })]

    /// Apply accepts each plan that is not outdated, and an outdated one sets no class aside.
    #[test]
    fn a_standing_that_has_followed_any_changes_plans_like_a_new_one(
        deeds in prop::collection::vec((deed(), prop::option::weighted(0.2, select(changes())), any::<bool>()), 1..50),
    ) {
        let mut scene = site();
        let mut standing = Standing::of(&scene.cluster);
        for (deed, meanwhile, commits) in deeds {
            match deed {
                Deed::Submit(spec) => drop(scene.try_submit(*spec)),
                Deed::Change(change) => drop(scene.client(0, *change)),
                Deed::Other(a_move) => play(&mut scene, &a_move),
            }
            standing.catch_up(&scene.cluster, 0);
            prop_assert_eq!(standing.leave_out_refused(), []);
            prop_assert_eq!(standing.clone().plan(&Limits::default()), plan(&scene));
            if commits {
                let plan = standing.plan(&Limits::default());
                let is_outdated = meanwhile.is_some_and(|change| matches!(scene.client(0, change), Outcome::Done(_)));
                let Outcome::Planned { refused, .. } = scene.lead(Body::CommitPlan(plan)) else { panic!("no plan") };
                prop_assert!(is_outdated || refused.is_empty(), "{refused:?}");
                standing.note_refused(refused);
                scene.prepare_all();
            }
        }
    }
}
