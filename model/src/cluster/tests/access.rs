//! Who may run after a change of the accounts or QOS, and who may make that change. Below level 14, the older rules hold.

use muster_dialect::state::Reason;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AddQos, AdminLevel, AssociationFilter, AssociationSettings, ModifyQos, ModifyUsers, NameChanges, QosNames,
    RaiseFeatureLevel, command::Body,
};

use super::accounting::{account, change, modify_account, texts, users};
use super::limits::{ENFORCED, job, reason, schedule, set, site_with, with_qos};
use crate::cluster::testing::*;
use crate::sched::{Limits, Standing};

const WITHOUT_ENFORCEMENT: &str = "AccountingStorageType=accounting_storage/slurmdbd\nDefMemPerCPU=100\n";

/// alice in lattice, which is below physics and has the QOS fast. bob is an Operator.
fn site_at_13(conf: &str) -> Scene {
    let mut scene = Scene::up_with(conf);
    scene.lead(Body::RaiseFeatureLevel(RaiseFeatureLevel { level: 13 }));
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
fn an_allowed_account_admits_those_below_it_from_level_14() {
    let mut scene = site_at_13(&with_debug(ENFORCED, "AllowAccounts=Physics"));
    let waits = scene.submit(job("alice", 1));
    let mut standing = Standing::default();
    assert_eq!(next_starts(&mut standing, &scene), []);
    scene.raise_level();
    assert_eq!(next_starts(&mut standing, &scene), [waits]);
    assert_eq!(schedule(&mut scene), [waits]);
}

#[test]
fn a_denied_account_keeps_out_those_below_it_from_level_14() {
    let mut scene = site_at_13(&with_debug(ENFORCED, "DenyAccounts=physics"));
    let runs = scene.submit(job("alice", 1));
    assert_eq!(schedule(&mut scene), [runs]);
    scene.raise_level();
    let waits = scene.submit(job("alice", 1));
    assert_eq!(schedule(&mut scene), []);
    assert_eq!(scene.place(waits, &[(1, 1)]), Err("the account may not use the partition".to_owned()));
    assert!(scene.job(runs).live_attempt().is_some());

    let mut standing = Standing::of(&scene.cluster);
    change(&mut scene, 0, [modify_account("lattice", |it| it.parent = Some("root".to_owned()))]).unwrap();
    assert_eq!(next_starts(&mut standing, &scene), [waits]);
}

#[test]
fn a_job_starts_when_its_account_is_created_below_an_allowed_one() {
    let mut scene = site_with(&with_debug(WITHOUT_ENFORCEMENT, "AllowAccounts=physics"));
    let waits = scene.submit(changed(job("alice", 1), |spec| spec.policy.account = "optics".to_owned()));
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
fn a_lost_qos_holds_no_job_without_enforcement_or_below_level_14() {
    let only_limits = ENFORCED.replace(",qos,safe", "");
    for mut scene in [site_with(&format!("{only_limits}{CONF}")), site_at_13(&format!("{ENFORCED}{CONF}"))] {
        let waits = scene.submit(with_qos(job("alice", 1), "fast"));
        give_fast(&mut scene, false);
        assert_eq!(schedule(&mut scene), [waits]);
    }
}

#[test]
fn a_qos_with_a_job_is_not_deleted_from_level_14() {
    let mut scene = site_at_13(&format!("{ENFORCED}{CONF}"));
    scene.submit(with_qos(job("alice", 1), "fast"));
    assert!(change(&mut scene, 0, [delete_qos("fast")]).is_ok());

    let mut scene = site_with(&format!("{ENFORCED}{CONF}"));
    let waits = scene.submit(with_qos(job("alice", 1), "fast"));
    assert!(change(&mut scene, 0, [delete_qos("fast")]).unwrap_err().starts_with("7001"));
    scene.cancel(ALICE, scene.job(waits).row.job_id);
    assert!(change(&mut scene, 0, [delete_qos("fast")]).is_ok());
}

#[test]
fn an_operator_changes_no_qos_from_level_14() {
    let modify = Change::ModifyQos(ModifyQos { names: texts("fast"), settings: None });
    for (is_raised, expected) in [(false, [true; 3]), (true, [false; 3])] {
        let mut scene = site_at_13(&format!("{ENFORCED}{CONF}"));
        if is_raised {
            scene.raise_level();
        }
        let changes = [add_qos("own"), modify.clone(), delete_qos("fast")];
        assert_eq!(changes.map(|it| change(&mut scene, BOB, [it]).is_ok()), expected);
        assert!(change(&mut scene, BOB, [account("optics", "physics")]).is_ok());
    }
}
