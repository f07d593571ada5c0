//! A coordinator may lower the limits of the accounts below, and may not raise them.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AddQos, AssociationSettings, Coordinators, LimitKind, NameChanges};

use super::accounting::{account, change, modify_account, texts, users};
use super::limits::{ENFORCED, limit, set, set_limit};
use crate::accounting::NO_LIMIT;
use crate::cluster::testing::*;

/// bob coordinates physics, which has the QOS fast and lacks the QOS spare. lattice is below physics.
fn site() -> Scene {
    let mut scene = Scene::up_with(&format!("{ENFORCED}{CONF}"));
    let qos = Change::AddQos(AddQos { names: texts("fast spare"), ..AddQos::default() });
    let bob = Change::AddCoordinators(Coordinators { accounts: texts("physics"), users: texts("bob") });
    let accounts = [account("physics", ""), account("lattice", "physics")];
    change(&mut scene, 0, [qos].into_iter().chain(accounts).chain([users("bob", "physics"), bob])).unwrap();
    set(&mut scene, "physics", with_qos("fast"));
    scene
}

fn with_qos(name: &str) -> AssociationSettings {
    let qos = Some(NameChanges { add: texts(name), ..NameChanges::default() });
    AssociationSettings { qos, ..AssociationSettings::default() }
}

fn may_set(scene: &mut Scene, settings: AssociationSettings) -> bool {
    change(scene, BOB, [modify_account("lattice", |it| it.settings = Some(settings))]).is_ok()
}

fn may_limit(scene: &mut Scene, kind: LimitKind, value: u64) -> bool {
    may_set(scene, AssociationSettings { limits: limit(kind, "", value), ..AssociationSettings::default() })
}

#[test]
fn an_inherited_limit_is_only_lowered() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::MaxJobs, "", 10);
    let tried = [11, 10, 4, 4, 6, NO_LIMIT].map(|value| may_limit(&mut scene, LimitKind::MaxJobs, value));
    assert_eq!(tried, [false, true, true, true, false, false]);
}

#[test]
fn a_limit_of_a_group_is_not_raised_but_may_be_removed() {
    let mut scene = site();
    set_limit(&mut scene, "physics", LimitKind::GrpJobs, "", 10);
    let tried = [11, 4, 6, NO_LIMIT].map(|value| may_limit(&mut scene, LimitKind::GrpJobs, value));
    assert_eq!(tried, [true, true, false, true]);
}

#[test]
fn a_priority_is_only_lowered() {
    let mut scene = site();
    let with = |priority| AssociationSettings { priority: Some(priority), ..AssociationSettings::default() };
    set(&mut scene, "physics", with(5));
    assert_eq!([6, 4].map(|priority| may_set(&mut scene, with(priority))), [false, true]);
}

#[test]
fn only_a_qos_of_the_managed_account_is_given() {
    let mut scene = site();
    assert_eq!(["fast", "spare"].map(|qos| may_set(&mut scene, with_qos(qos))), [true, false]);
}
