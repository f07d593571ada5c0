//! Limits of associations and QOS: at submit, in the scheduler, and when a plan is committed.

use muster_dialect::state::Reason;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AddQos, ApplyConfig, AssociationFilter, AssociationSettings, CancelJobs, Channel, JobSpec, JobTarget, Limit,
    LimitKind, ModifyAccounts, ModifyQos, ModifyUsers, NameChanges, Origin, QosSettings, TopJobs, command::Body,
};

use super::accounting::{account, change, texts, users};
use crate::accounting::{NO_LIMIT, Owner};
use crate::cluster::testing::*;
use crate::cluster::*;
use crate::policy::limit::Demand;
use crate::sched::{Limits, Standing};

pub(super) const ENFORCED: &str = "AccountingStorageType=accounting_storage/slurmdbd\n\
    AccountingStorageEnforce=associations,limits,qos,safe\nAccountingStorageTRES=gres/gpu\nDefMemPerCPU=100\n";

/// alice and bob in lattice, which is below physics; QOS normal and fast.
pub(super) fn site() -> Scene {
    site_with(&format!("{ENFORCED}{CONF}"))
}

pub(super) fn site_with(conf: &str) -> Scene {
    let mut scene = Scene::up_with(conf);
    let fast = Change::AddQos(AddQos { names: texts("fast"), ..AddQos::default() });
    let (physics, lattice) = (account("physics", ""), account("lattice", "physics"));
    change(&mut scene, 0, [fast, physics, lattice, users("alice bob", "lattice")]).unwrap();
    let qos = Some(NameChanges { add: texts("fast"), ..NameChanges::default() });
    set(&mut scene, "physics", AssociationSettings { qos, ..AssociationSettings::default() });
    scene
}

pub(super) fn limit(kind: LimitKind, tres: &str, value: u64) -> Vec<Limit> {
    vec![Limit { kind: kind.into(), tres: tres.to_owned(), value }]
}

/// `who`: a user or an account.
pub(super) fn set(scene: &mut Scene, who: &str, settings: AssociationSettings) {
    let settings = Some(settings);
    let change_of = if ["alice", "bob"].contains(&who) {
        let filter = Some(AssociationFilter { users: texts(who), ..AssociationFilter::default() });
        Change::ModifyUsers(ModifyUsers { filter, settings, ..ModifyUsers::default() })
    } else {
        let filter = Some(AssociationFilter { accounts: texts(who), ..AssociationFilter::default() });
        Change::ModifyAccounts(ModifyAccounts { filter, settings, ..ModifyAccounts::default() })
    };
    change(scene, 0, [change_of]).unwrap();
}

pub(super) fn set_limit(scene: &mut Scene, who: &str, kind: LimitKind, tres: &str, value: u64) {
    set(scene, who, AssociationSettings { limits: limit(kind, tres, value), ..AssociationSettings::default() });
}

pub(super) fn set_qos(scene: &mut Scene, name: &str, settings: QosSettings) {
    let settings = Some(settings);
    change(scene, 0, [Change::ModifyQos(ModifyQos { names: texts(name), settings })]).unwrap();
}

pub(super) fn job(user: &str, tasks: u32) -> JobSpec {
    let mut spec = batch();
    spec.identity.uid = if user == "bob" { BOB } else { ALICE };
    spec.identity.user_name = user.to_owned();
    (spec.request.ntasks, spec.timing.time_limit_s) = (tasks, Some(600));
    spec
}

pub(super) fn flagged(flag: &str) -> QosSettings {
    QosSettings { flags: Some(NameChanges { add: texts(flag), ..NameChanges::default() }), ..QosSettings::default() }
}

pub(super) fn with_qos(spec: JobSpec, qos: &str) -> JobSpec {
    changed(spec, |spec| spec.policy.qos = qos.to_owned())
}

/// The jobs that the scheduler starts, and apply accepts.
pub(super) fn schedule(scene: &mut Scene) -> Vec<u64> {
    let plan = Standing::of(&scene.cluster).plan(&Limits::default());
    let started = plan.placements.iter().map(|placement| placement.sluid).collect();
    let outcome = scene.lead(Body::CommitPlan(plan));
    assert!(matches!(outcome, Outcome::Planned { refused, .. } if refused.is_empty()));
    started
}

/// Why a waiting job may not start, as listings explain it.
pub(super) fn reason(scene: &Scene, sluid: u64) -> Option<Reason> {
    let job = Some(scene.job(sluid)).filter(|job| scene.cluster.account_state().may_wait_for_limit(job))?;
    scene.cluster.limit_reason(&job.interned().class)
}

#[test]
fn a_job_without_an_account_gets_the_default_and_unknown_ones_are_refused() {
    let mut scene = site();
    let sluid = scene.submit(job("alice", 1));
    let policy = &scene.job(sluid).spec().policy;
    assert_eq!((&policy.account[..], &policy.qos[..]), ("lattice", "normal"));
    for (account, qos, expected) in [("nosuch", "", 2045), ("physics", "", 2045), ("", "nosuch", 2066), ("", "fast", 0)]
    {
        let spec = changed(job("alice", 1), |spec| {
            (spec.policy.account, spec.policy.qos) = (account.to_owned(), qos.to_owned());
        });
        let error = match scene.try_submit(spec) {
            Outcome::Done(_) => 0,
            Outcome::Rejected(answer) => answer.error,
            other => panic!("{other:?}"),
        };
        assert_eq!(error, expected, "{account} {qos}");
    }
}

#[test]
fn a_group_limit_counts_all_jobs_below_the_account() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::GrpJobs, "", 2);
    let jobs = [scene.submit(job("alice", 1)), scene.submit(job("bob", 1)), scene.submit(job("bob", 1))];
    assert_eq!(schedule(&mut scene), jobs[..2]);
    assert_eq!(reason(&scene, jobs[2]), Some(Reason::AssocGrpJobsLimit));
    assert_eq!(schedule(&mut scene), []);
    scene.cancel(ALICE, 1);
    assert_eq!(schedule(&mut scene), jobs[2..]);
}

/// Each limit that a job of 3 CPUs is over, with its reason.
#[test]
fn each_limit_has_its_reason() {
    let mut scene = site();
    let running = scene.submit(job("alice", 1));
    assert_eq!(schedule(&mut scene), [running]);
    let sluid = scene.submit(changed(job("alice", 3), |spec| spec.timing.time_limit_s = Some(3_600)));
    for (who, kind, tres, value, expected) in [
        ("alice", LimitKind::MaxJobs, "", 1, Reason::AssocMaxJobsLimit),
        ("physics", LimitKind::MaxWallPerJob, "", 59, Reason::AssocMaxWallDurationPerJobLimit),
        ("lattice", LimitKind::GrpTres, "cpu", 3, Reason::AssocGrpCpuLimit),
        ("physics", LimitKind::GrpTres, "mem", 399, Reason::AssocGrpMemLimit),
        ("alice", LimitKind::MaxTresPerJob, "cpu", 2, Reason::AssocMaxCpuPerJobLimit),
        ("alice", LimitKind::MaxTresPerNode, "cpu", 0, Reason::AssocMaxCpuPerNode),
        ("alice", LimitKind::MaxTresMinsPerJob, "cpu", 179, Reason::AssocMaxCpuMinutesPerJobLimit),
        ("physics", LimitKind::GrpTresRunMins, "cpu", 189, Reason::AssocGrpCPURunMinutesLimit),
        ("physics", LimitKind::GrpTresMins, "cpu", 189, Reason::AssocGrpCPUMinutesLimit),
    ] {
        set_limit(&mut scene, who, kind, tres, value);
        assert_eq!((reason(&scene, sluid), schedule(&mut scene)), (Some(expected), vec![]), "{kind:?}");
        set_limit(&mut scene, who, kind, tres, NO_LIMIT);
    }
    assert_eq!(schedule(&mut scene), [sluid]);
}

#[test]
fn a_limit_of_the_qos_takes_the_place_of_the_associations() {
    let mut scene = site();
    set_limit(&mut scene, "alice", LimitKind::MaxTresPerJob, "cpu", 2);
    let sluid = scene.submit(with_qos(job("alice", 3), "fast"));
    assert_eq!(reason(&scene, sluid), Some(Reason::AssocMaxCpuPerJobLimit));
    let four = limit(LimitKind::MaxTresPerJob, "cpu", 4);
    set_qos(&mut scene, "fast", QosSettings { limits: four, ..QosSettings::default() });
    assert_eq!((reason(&scene, sluid), schedule(&mut scene)), (None, vec![sluid]));
}

#[test]
fn two_jobs_on_one_node_use_one_node_of_a_group_limit() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::GrpTres, "node", 1);
    let on = |user: &str, node: &str| changed(job(user, 1), |spec| spec.request.required_nodes = node.to_owned());
    let jobs = ["n2", "n2", "n3"].map(|node| scene.submit(on("alice", node)));
    assert_eq!(schedule(&mut scene), jobs[..2]);
}

#[test]
fn submitted_jobs_are_limited_and_array_tasks_count() {
    let mut scene = site();
    set_limit(&mut scene, "alice", LimitKind::MaxSubmitJobs, "", 3);
    let task = |last| changed(job("alice", 1), |spec| spec.array = array(1, last, 0).array);
    scene.submit(task(2));
    let Outcome::Rejected(answer) = scene.try_submit(task(2)) else { panic!("over the limit") };
    assert_eq!((answer.error, &answer.message[..]), (2050, "AssocMaxSubmitJobLimit"));
    scene.submit(job("alice", 1));
}

#[test]
fn deny_on_limit_refuses_what_can_never_run() {
    let mut scene = site();
    let flags = Some(NameChanges { add: texts("denyonlimit"), ..NameChanges::default() });
    let limits = limit(LimitKind::GrpTres, "cpu", 4);
    set_qos(&mut scene, "fast", QosSettings { flags, limits, ..QosSettings::default() });
    let Outcome::Rejected(answer) = scene.try_submit(with_qos(job("alice", 5), "fast")) else { panic!("it can run") };
    assert_eq!((answer.error, &answer.message[..]), (2050, "QOSGrpCpuLimit"));
    let jobs = [3, 3].map(|tasks| scene.submit(with_qos(job("alice", tasks), "fast")));
    assert_eq!((schedule(&mut scene), reason(&scene, jobs[1])), (vec![jobs[0]], Some(Reason::QosGrpCpuLimit)));
}

/// A plan that ignores a limit, as a faulty scheduler might make it.
#[test]
fn apply_refuses_a_start_beyond_a_limit() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::GrpJobs, "", 1);
    let jobs = [scene.submit(job("alice", 1)), scene.submit(job("alice", 1))];
    scene.place(jobs[0], &[(0, 1)]).unwrap();
    assert_eq!(scene.place(jobs[1], &[(0, 2)]), Err("AssocGrpJobsLimit".to_owned()));
    let check = scene.cluster.limit_check();
    let owner = Owner { uid: ALICE, user: "alice".into(), account: "lattice".into(), ..Owner::default() };
    assert!(check.may_start(&owner, &Demand::default()).is_err());
}

#[test]
fn no_nodes_are_kept_free_with_no_reserve_or_below_the_threshold() {
    let mut scene = site();
    let whole = |user: &str, nodes: u32, time_limit_s: u32| {
        changed(job(user, nodes), |spec| {
            (spec.request.min_nodes, spec.request.max_nodes) = (nodes, nodes);
            spec.request.set_sharing(muster_proto::durable::Sharing::Exclusive);
            (spec.timing.time_limit_s, spec.policy.partitions) = (Some(time_limit_s), "short".to_owned());
        })
    };
    let first = scene.submit(whole("bob", 1, 600));
    assert_eq!(schedule(&mut scene), [first]);
    scene.submit(with_qos(whole("alice", 2, 600), "fast"));
    let long = scene.submit(whole("bob", 1, 1_800));
    assert_eq!(schedule(&mut scene), []);
    let flags = Some(NameChanges { add: texts("noreserve"), ..NameChanges::default() });
    set_qos(&mut scene, "fast", QosSettings { flags, ..QosSettings::default() });
    assert_eq!(schedule(&mut scene), [long]);
    scene.cancel(BOB, 3);
    scene.held(long, 1);
    scene.released(long, 1);
    let long = scene.submit(whole("bob", 1, 1_800));
    for (threshold, started) in [(1, vec![]), (u32::MAX.into(), vec![long])] {
        let flags = Some(NameChanges { replace: true, ..NameChanges::default() });
        let limits = limit(LimitKind::MinPrioThreshold, "", threshold);
        set_qos(&mut scene, "fast", QosSettings { flags, limits, ..QosSettings::default() });
        assert_eq!(schedule(&mut scene), started);
    }
}

#[test]
fn top_moves_a_job_before_the_users_others_only() {
    let mut scene = site();
    let jobs = ["alice", "alice", "bob", "alice"].map(|user| scene.submit(job(user, 1)));
    let top = |job_id| TopJobs { targets: vec![JobTarget { job_id, ..JobTarget::default() }] };
    assert!(matches!(scene.client(BOB, Body::TopJobs(top(4))), Outcome::Rejected(_)));
    scene.client(0, Body::TopJobs(top(4)));
    let (priorities, now_ms) = (scene.cluster.priorities(), scene.cluster.now_ms());
    let of = |sluid| scene.job(sluid).priority(&priorities, now_ms);
    assert!(of(jobs[3]) > of(jobs[0]) && of(jobs[0]) > of(jobs[1]));
    assert_eq!(scene.job(jobs[2]).spec().policy.nice, 0);
}

#[test]
fn an_operator_manages_jobs_but_not_the_site() {
    let mut scene = site();
    let sluid = scene.submit(job("bob", 1));
    let filter = Some(AssociationFilter { users: texts("alice"), ..AssociationFilter::default() });
    let admin_level = Some(muster_proto::durable::AdminLevel::Operator.into());
    change(&mut scene, 0, [Change::ModifyUsers(ModifyUsers { filter, admin_level, ..ModifyUsers::default() })])
        .unwrap();
    let alice = || Origin { user_name: "alice".to_owned(), ..origin(ALICE, Channel::Client) };
    let files = Some(files(CONF));
    let configure = scene.by(alice(), Body::ApplyConfig(ApplyConfig { files, ..Default::default() }));
    assert!(matches!(configure, Outcome::Rejected(_)));
    let targets = vec![JobTarget { job_id: 1, ..JobTarget::default() }];
    scene.by(alice(), Body::CancelJobs(CancelJobs { targets, ..CancelJobs::default() }));
    assert_eq!(scene.long_state(sluid), "CANCELLED");
}

#[test]
fn a_range_of_nodes_shrinks_to_the_limit() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::GrpTres, "node", 2);
    let sluid = scene.submit(changed(job("alice", 1), |spec| spec.request.max_nodes = 4));
    assert_eq!(schedule(&mut scene), [sluid]);
    assert_eq!(scene.job(sluid).live_attempt().unwrap().nodes.len(), 2);
}

#[test]
fn deny_on_limit_lets_a_job_wait_for_a_closed_qos() {
    let mut scene = site();
    set_qos(&mut scene, "normal", QosSettings { limits: limit(LimitKind::GrpJobs, "", 0), ..flagged("denyonlimit") });
    let sluid = scene.submit(job("alice", 1));
    assert_eq!(reason(&scene, sluid), Some(Reason::QosGrpJobsLimit));
}

#[test]
fn a_whole_node_meets_a_minimum_of_gpus_that_it_has() {
    let mut scene = site_with(&format!("{ENFORCED}{CONF}AccountingStorageTRES=gres/gpu\nDefMemPerCPU=10\n"));
    let limits = limit(LimitKind::MinTresPerJob, "gres/gpu", 1);
    set_qos(&mut scene, "fast", QosSettings { limits, ..QosSettings::default() });
    let mut submit = |partition: &str, sharing| {
        let mut spec = with_qos(job("alice", 1), "fast");
        spec.policy.partitions = partition.to_owned();
        spec.request.set_sharing(sharing);
        scene.submit(spec)
    };
    let shared = submit("short", muster_proto::durable::Sharing::Partition);
    let whole = submit("short", muster_proto::durable::Sharing::Exclusive);
    assert_eq!(reason(&scene, whole), None);
    assert_eq!(schedule(&mut scene), [whole]);
    assert!(reason(&scene, shared).is_some());
}

#[test]
fn with_assoc_limit_stop_only_short_jobs_pass_one_at_its_limit() {
    for (lines, passing) in [
        ("", [true, true]),
        ("SchedulerParameters=assoc_limit_stop", [false, true]),
        ("SchedulerParameters=assoc_limit_stop\nSchedulerType=sched/builtin", [false, false]),
    ] {
        let mut scene = site_with(&format!("{ENFORCED}{CONF}{lines}"));
        set_limit(&mut scene, "alice", LimitKind::MaxJobs, "", 1);
        scene.run(job("alice", 1), &[(0, 1)]);
        scene.submit(job("alice", 16));
        let later = [3_600, 60]
            .map(|limit_s| scene.submit(changed(job("bob", 1), |it| it.timing.time_limit_s = Some(limit_s))));
        let plan = Standing::of(&scene.cluster).plan(&Limits::of(scene.cluster.config().unwrap()));
        assert_eq!(later.map(|sluid| plan.placements.iter().any(|it| it.sluid == sluid)), passing, "{lines}");
    }
}
