//! Who may run after a change of the accounts or QOS, and who may make that change.

use muster_dialect::state::Reason;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AddQos, AdminLevel, AssociationFilter, AssociationSettings, ChangeResources, LimitKind, ModifyQos, ModifyUsers,
    NameChanges, QosNames, QosSettings, UpdatePartition, change_resources::How, command::Body,
};

use super::accounting::{account, change, modify_account, texts, users};
use super::limits::{ENFORCED, flagged, job, limit, reason, schedule, set, set_qos, site_with, with_qos};
use crate::cluster::Outcome;
use crate::cluster::testing::*;
use crate::sched::{Limits, Standing};

const WITHOUT_ENFORCEMENT: &str = "AccountingStorageType=accounting_storage/slurmdbd\nDefMemPerCPU=100\n";

/// alice in lattice, which is below physics and has the QOS fast. bob is an Operator.
fn site(conf: &str) -> Scene {
    let mut scene = Scene::up_with(conf);
    let (physics, lattice) = (account("physics", ""), account("lattice", "physics"));
    change(&mut scene, 0, [add_qos("fast"), physics, lattice, users("alice bob", "lattice")]).unwrap();
    give_fast(&mut scene, true);
    let filter = Some(AssociationFilter { users: texts("bob"), ..AssociationFilter::default() });
    let admin_level = Some(AdminLevel::Operator.into());
    change(&mut scene, 0, [Change::ModifyUsers(ModifyUsers { filter, admin_level, ..ModifyUsers::default() })])
        .unwrap();
    scene
}

fn add_qos(name: &str) -> Change {
    Change::AddQos(AddQos { names: texts(name), ..AddQos::default() })
}

fn delete_qos(name: &str) -> Change {
    Change::DeleteQos(QosNames { names: texts(name) })
}

fn give_fast(scene: &mut Scene, has_it: bool) {
    let add = texts(if has_it { "normal fast" } else { "normal" });
    let qos = Some(NameChanges { replace: true, add, ..NameChanges::default() });
    set(scene, "physics", AssociationSettings { qos, ..AssociationSettings::default() });
}

fn with_debug(settings: &str, keys: &str) -> String {
    format!("{settings}{}", CONF.replace("Default=YES", &format!("Default=YES {keys}")))
}

/// The jobs that a scheduler starts which has seen the earlier states too.
fn next_starts(standing: &mut Standing, scene: &Scene) -> Vec<u64> {
    standing.catch_up(&scene.cluster, 0);
    standing.plan(&Limits::default()).placements.iter().map(|placement| placement.sluid).collect()
}

#[test]
fn an_allowed_account_admits_those_below_it() {
    let mut scene = site(&with_debug(ENFORCED, "AllowAccounts=Physics"));
    let waits = scene.submit(job("alice", 1));
    assert_eq!(schedule(&mut scene), [waits]);
}

#[test]
fn a_denied_account_keeps_out_those_below_it() {
    let mut scene = site(&with_debug(ENFORCED, "DenyAccounts=physics"));
    let waits = scene.submit(job("alice", 1));
    assert_eq!(schedule(&mut scene), []);
    assert_eq!(scene.place(waits, &[(1, 1)]), Err("the account may not use the partition".to_owned()));

    let mut standing = Standing::of(&scene.cluster);
    change(&mut scene, 0, [modify_account("lattice", |it| it.parent = Some("root".to_owned()))]).unwrap();
    assert_eq!(next_starts(&mut standing, &scene), [waits]);
}

#[test]
fn a_job_starts_when_its_account_is_created_below_an_allowed_one() {
    let mut scene = site_with(&with_debug(WITHOUT_ENFORCEMENT, "AllowAccounts=physics"));
    let waits = scene.submit(changed(job("carol", 1), |spec| spec.policy.account = "optics".to_owned()));
    let mut standing = Standing::default();
    assert_eq!(next_starts(&mut standing, &scene), []);
    change(&mut scene, 0, [account("optics", "physics")]).unwrap();
    assert_eq!(next_starts(&mut standing, &scene), [waits]);
}

#[test]
fn a_job_waits_while_its_user_lacks_its_qos() {
    for enforced in ["associations,limits,qos,safe", "qos"] {
        let mut scene = site_with(&format!("{}{CONF}", ENFORCED.replace("associations,limits,qos,safe", enforced)));
        let runs = scene.submit(with_qos(job("alice", 1), "fast"));
        assert_eq!(schedule(&mut scene), [runs]);
        let (waits, other) = (scene.submit(with_qos(job("alice", 1), "fast")), scene.submit(job("alice", 1)));
        give_fast(&mut scene, false);
        assert_eq!(schedule(&mut scene), [other]);
        assert_eq!(reason(&scene, waits), Some(Reason::InvalidQos));
        assert_eq!(scene.place(waits, &[(1, 1)]), Err("InvalidQOS".to_owned()));
        assert!(scene.job(runs).live_attempt().is_some());

        let mut standing = Standing::default();
        assert_eq!(next_starts(&mut standing, &scene), []);
        give_fast(&mut scene, true);
        assert_eq!(next_starts(&mut standing, &scene), [waits]);
    }
}

#[test]
fn a_lost_qos_holds_no_job_without_enforcement() {
    let only_limits = ENFORCED.replace(",qos,safe", "");
    let mut scene = site_with(&format!("{only_limits}{CONF}"));
    let waits = scene.submit(with_qos(job("alice", 1), "fast"));
    give_fast(&mut scene, false);
    assert_eq!(schedule(&mut scene), [waits]);
}

#[test]
fn a_qos_with_a_job_is_not_deleted() {
    let mut scene = site_with(&format!("{ENFORCED}{CONF}"));
    let waits = scene.submit(with_qos(job("alice", 1), "fast"));
    assert!(change(&mut scene, 0, [delete_qos("fast")]).unwrap_err().starts_with("7001"));
    scene.cancel(ALICE, scene.job(waits).row.job_id);
    assert!(change(&mut scene, 0, [delete_qos("fast")]).is_ok());
}

#[test]
fn an_operator_changes_no_qos() {
    let modify = Change::ModifyQos(ModifyQos { names: texts("fast"), settings: None });
    let mut scene = site(&format!("{ENFORCED}{CONF}"));
    let changes = [add_qos("own"), modify, delete_qos("fast")];
    assert_eq!(changes.map(|it| change(&mut scene, BOB, [it]).is_ok()), [false; 3]);
    assert!(change(&mut scene, BOB, [account("optics", "physics")]).is_ok());
}

#[test]
fn an_allowed_account_is_not_denied() {
    let mut scene = site(&format!("{ENFORCED}{CONF}"));
    let keys = ["allowaccounts", "denyaccounts"].map(|key| (key.to_owned(), "lattice".to_owned())).into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "debug".into(), keys, ..Default::default() }));
    let waits = scene.submit(job("alice", 1));
    assert_eq!(schedule(&mut scene), [waits]);
}

#[test]
fn the_job_of_a_renamed_user_waits_until_the_user_has_an_association_again() {
    let mut scene = site_with(&format!("{}{CONF}", ENFORCED.replace(",limits,qos,safe", "")));
    let waits = scene.submit(job("alice", 1));
    let filter = Some(AssociationFilter { users: texts("alice"), ..AssociationFilter::default() });
    let rename = ModifyUsers { filter, new_name: Some("alicia".to_owned()), ..ModifyUsers::default() };
    change(&mut scene, 0, [Change::ModifyUsers(rename)]).unwrap();
    let mut standing = Standing::default();
    assert_eq!(next_starts(&mut standing, &scene), []);
    assert_eq!(reason(&scene, waits), Some(Reason::InvalidAccount));
    change(&mut scene, 0, [users("alice", "lattice")]).unwrap();
    assert_eq!(next_starts(&mut standing, &scene), [waits]);
}

#[test]
fn a_partition_that_requires_a_reservation_refuses_other_jobs() {
    let mut scene = site(&with_debug(ENFORCED, "ReqResv=YES"));
    assert!(matches!(scene.try_submit(job("alice", 1)), Outcome::Rejected(_)));
    let of_two = scene.submit(changed(job("alice", 1), |spec| spec.policy.partitions = "debug,short".to_owned()));
    assert_eq!(schedule(&mut scene), [of_two]);
}

#[test]
fn a_relative_qos_scales_its_minutes_and_belongs_to_its_partition() {
    // The site has 16 CPUs, so the limit is 8 CPU minutes.
    let mut scene = site_with(&format!("{ENFORCED}{CONF}"));
    let limits = limit(LimitKind::MaxTresMinsPerJob, "cpu", 50);
    set_qos(&mut scene, "fast", QosSettings { limits, ..flagged("Relative") });
    let lasting =
        |minutes: u32| changed(with_qos(job("alice", 1), "fast"), |it| it.timing.time_limit_s = Some(minutes * 60));
    let [fits, _] = [8, 9].map(|minutes| scene.submit(lasting(minutes)));
    assert_eq!(schedule(&mut scene), [fits]);

    let keys = [("qos".to_owned(), "fast".to_owned())].into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "short".into(), keys, ..Default::default() }));
    assert!(matches!(scene.try_submit(lasting(1)), Outcome::Rejected(_)));
}

#[test]
fn a_job_that_ends_changes_nothing_of_what_others_use_of_a_license() {
    let mut scene = site(&format!("{ENFORCED}{CONF}"));
    let of_cad = |how: How| ChangeResources { how: how.into(), licenses: texts("cad@flex"), ..Default::default() };
    let add = ChangeResources { count: Some(4), allowed: Some(100), ..of_cad(How::Add) };
    assert!(change(&mut scene, BOB, [Change::ChangeResources(add.clone())]).is_err());
    change(&mut scene, 0, [Change::ChangeResources(add)]).unwrap();
    let sluid = scene.submit(changed(job("alice", 1), |spec| spec.request.licenses = "cad@flex:2".to_owned()));
    assert_eq!(schedule(&mut scene), [sluid]);
    let report = Change::ChangeResources(ChangeResources { last_consumed: Some(2), ..of_cad(How::Modify) });
    assert!(change(&mut scene, BOB, [report]).is_ok(), "an Operator");
    scene.prepare_all();
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
    assert_eq!(scene.reloaded().licenses_free().0["cad@flex"], 4);
}
