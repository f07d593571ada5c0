//! What sacctmgr changes, and who may do it.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AccountingChange, AddAccounts, AddQos, AddUsers, AdminLevel, AssociationFilter, AssociationSettings,
    ChangeAccounting, Channel, Coordinators, JobField, JobTarget, Limit, LimitKind, ModifyAccounts, ModifyUsers,
    NameChanges, Origin, RequeueJob, UpdateJob, command::Body,
};

use crate::accounting::{Accounting, NO_LIMIT};
use crate::cluster::testing::*;
use crate::cluster::*;

pub(super) fn texts(names: &str) -> Vec<String> {
    names.split_whitespace().map(str::to_owned).collect()
}

pub(super) fn account(name: &str, parent: &str) -> Change {
    Change::AddAccounts(AddAccounts { names: texts(name), parent: parent.to_owned(), ..AddAccounts::default() })
}

pub(super) fn users(names: &str, accounts: &str) -> Change {
    Change::AddUsers(AddUsers { names: texts(names), accounts: texts(accounts), ..AddUsers::default() })
}

pub(super) fn limits(limits: &[(LimitKind, u64)]) -> Option<AssociationSettings> {
    let limit = |(kind, value): &(LimitKind, u64)| Limit { kind: (*kind).into(), tres: String::new(), value: *value };
    Some(AssociationSettings { limits: limits.iter().map(limit).collect(), ..AssociationSettings::default() })
}

pub(super) fn modify_account(name: &str, change: impl FnOnce(&mut ModifyAccounts)) -> Change {
    let filter = Some(AssociationFilter { accounts: texts(name), ..AssociationFilter::default() });
    let mut modify = ModifyAccounts { filter, ..ModifyAccounts::default() };
    change(&mut modify);
    Change::ModifyAccounts(modify)
}

/// physics with lattice below it, and alice, bob in lattice.
pub(super) fn site() -> Scene {
    let mut scene = Scene::up_with(&format!("AccountingStorageType=accounting_storage/slurmdbd\n{CONF}"));
    change(&mut scene, 0, [account("Physics", ""), account("lattice", "physics"), users("alice bob", "lattice")])
        .unwrap();
    scene
}

/// The number of changes, or the message of the refusal.
pub(super) fn change(scene: &mut Scene, user: u32, changes: impl IntoIterator<Item = Change>) -> Result<u32, String> {
    let changes = changes.into_iter().map(|change| AccountingChange { change: Some(change) }).collect();
    let user_name = match user {
        ALICE => "alice",
        BOB => "bob",
        _ => "root",
    };
    let origin = Origin { user_name: user_name.to_owned(), ..origin(user, Channel::Client) };
    match scene.by(origin, Body::ChangeAccounting(ChangeAccounting { changes })) {
        Outcome::Done(answer) => Ok(answer.count),
        Outcome::Rejected(answer) => Err(format!("{} {}", answer.error, answer.message)),
        other => panic!("{other:?}"),
    }
}

fn accounting(scene: &Scene) -> &Accounting {
    &scene.cluster.accounting
}

#[test]
fn accounts_form_a_tree_that_survives_a_restart() {
    let mut scene = site();
    let tree: Vec<_> = accounting(&scene).accounts_below("physics").collect();
    assert_eq!(tree, ["lattice"]);
    assert_eq!(accounting(&scene).users["alice"].default_account, "lattice");
    assert_eq!(change(&mut scene, 0, [account("physics", ""), users("alice", "lattice")]), Ok(0));
    assert_eq!(scene.reloaded().accounting, scene.cluster.accounting);
    assert_eq!(scene.replayed().accounting, scene.cluster.accounting);
}

#[test]
fn an_account_does_not_go_below_its_own_child() {
    let mut scene = site();
    let before = accounting(&scene).clone();
    for parent in ["lattice", "physics"] {
        let below = modify_account("physics", |it| it.parent = Some(parent.to_owned()));
        assert!(change(&mut scene, 0, [below]).is_err());
        assert_eq!(*accounting(&scene), before);
    }
}

#[test]
fn users_who_inherit_a_change_are_named_too() {
    let mut scene = site();
    let max_jobs = |name: &str| modify_account(name, |it| it.settings = limits(&[(LimitKind::MaxJobs, 7)]));
    assert_eq!(change(&mut scene, 0, [max_jobs("physics")]), Ok(3));
    let filter = Some(AssociationFilter { users: texts("alice"), ..AssociationFilter::default() });
    let own = ModifyUsers { filter, settings: limits(&[(LimitKind::MaxJobs, 1)]), ..ModifyUsers::default() };
    assert_eq!(change(&mut scene, 0, [Change::ModifyUsers(own)]), Ok(1));
    assert_eq!(change(&mut scene, 0, [max_jobs("physics")]), Ok(2));
    assert_eq!(change(&mut scene, 0, [max_jobs("lattice")]), Ok(2));
    assert_eq!(change(&mut scene, 0, [max_jobs("physics")]), Ok(1));
    let of_group = modify_account("physics", |it| it.settings = limits(&[(LimitKind::GrpJobs, 7)]));
    assert_eq!(change(&mut scene, 0, [of_group]), Ok(1));
}

#[test]
fn the_default_account_of_a_user_stays() {
    let mut scene = site();
    change(&mut scene, 0, [account("optics", ""), users("alice", "optics")]).unwrap();
    let delete = |name: &str| {
        Change::DeleteAccounts(AssociationFilter { accounts: texts(name), ..AssociationFilter::default() })
    };
    for account in ["lattice", "physics"] {
        let refused = change(&mut scene, 0, [delete(account)]).unwrap_err();
        assert!(refused.starts_with("7009") && refused.contains("U = alice") && !refused.contains("bob"), "{refused}");
    }
    let of_alice = AssociationFilter { accounts: texts("lattice"), users: texts("alice"), ..Default::default() };
    let refused = change(&mut scene, 0, [Change::DeleteUsers(of_alice)]).unwrap_err();
    assert!(refused.contains("You must change the default account"), "{refused}");
    assert!(change(&mut scene, 0, [delete("optics")]).is_ok());
}

#[test]
fn all_changes_are_carried_out_or_none() {
    let mut scene = site();
    let refused = change(&mut scene, 0, [account("chemistry", ""), users("carol", "nosuch")]);
    assert_eq!(refused.unwrap_err(), "2045 This account 'nosuch' doesn't exist.");
    assert!(!accounting(&scene).accounts.contains_key("chemistry"));
}

#[test]
fn limits_are_inherited_until_they_are_set() {
    let mut scene = site();
    let max_jobs = |value| limits(&[(LimitKind::MaxJobs, value)]);
    change(&mut scene, 0, [modify_account("physics", |it| it.settings = max_jobs(7))]).unwrap();
    let of_alice = |scene: &Scene| {
        let own = accounting(scene).association_of("alice", "lattice", "debug").unwrap();
        accounting(scene).lineage(own).find_map(|it| it.limits.number(LimitKind::MaxJobs))
    };
    assert_eq!(of_alice(&scene), Some(7));
    let filter = Some(AssociationFilter { users: texts("alice"), ..AssociationFilter::default() });
    for (value, expected) in [(3, Some(3)), (NO_LIMIT, Some(7))] {
        let own = ModifyUsers { filter: filter.clone(), settings: max_jobs(value), ..ModifyUsers::default() };
        change(&mut scene, 0, [Change::ModifyUsers(own)]).unwrap();
        assert_eq!(of_alice(&scene), expected);
    }
}

#[test]
fn a_coordinator_manages_what_is_below_the_account() {
    let mut scene = site();
    let coordinators = Coordinators { accounts: texts("physics"), users: texts("alice") };
    assert_eq!(change(&mut scene, 0, [Change::AddCoordinators(coordinators)]), Ok(1));
    assert!(change(&mut scene, ALICE, [account("optics", "physics"), users("carol", "lattice")]).is_ok());
    assert!(change(&mut scene, ALICE, [account("chemistry", "")]).unwrap_err().starts_with("2002"));
    assert!(change(&mut scene, BOB, [users("dave", "lattice")]).unwrap_err().starts_with("2002"));
    let max_jobs = |name: &str| modify_account(name, |it| it.settings = limits(&[(LimitKind::MaxJobs, 7)]));
    assert!(change(&mut scene, ALICE, [max_jobs("lattice")]).is_ok());
    assert!(change(&mut scene, ALICE, [max_jobs("physics")]).unwrap_err().starts_with("2002"));
    let qos = Change::AddQos(AddQos { names: texts("fast"), ..AddQos::default() });
    assert!(change(&mut scene, ALICE, [qos]).unwrap_err().starts_with("2002"));
}

/// Each of these looks at all associations, and finds none.
#[test]
fn users_without_rights_cannot_send_many_changes() {
    let mut scene = site();
    let resets = |count: usize| {
        let filter = Some(AssociationFilter { users: texts("nosuch"), ..AssociationFilter::default() });
        let reset = Change::ModifyUsers(ModifyUsers { filter, reset_usage: true, ..ModifyUsers::default() });
        vec![reset; count]
    };
    assert_eq!(change(&mut scene, BOB, resets(1)), Ok(0));
    assert!(change(&mut scene, BOB, resets(2)).unwrap_err().starts_with("2002"));
    assert_eq!(change(&mut scene, 0, resets(1_000)), Ok(0));
    assert!(change(&mut scene, 0, resets(1_001)).unwrap_err().contains("at most 1000 are allowed"));
}

#[test]
fn only_administrators_change_admin_levels() {
    let mut scene = site();
    let level = |user: &str, level: AdminLevel| {
        let filter = Some(AssociationFilter { users: texts(user), ..AssociationFilter::default() });
        Change::ModifyUsers(ModifyUsers { filter, admin_level: Some(level.into()), ..ModifyUsers::default() })
    };
    change(&mut scene, 0, [level("alice", AdminLevel::Operator)]).unwrap();
    assert!(change(&mut scene, ALICE, [account("chemistry", "")]).is_ok());
    let refused = change(&mut scene, ALICE, [level("bob", AdminLevel::Administrator)]).unwrap_err();
    assert_eq!(refused, "2002 You must be a super user to modify a users admin level");
}

#[test]
fn a_default_qos_must_be_among_the_allowed_ones() {
    let mut scene = site();
    let settings = |add: &str, default: &str| AssociationSettings {
        qos: Some(NameChanges { add: texts(add), ..NameChanges::default() }),
        default_qos: Some(default.to_owned()),
        ..AssociationSettings::default()
    };
    change(&mut scene, 0, [Change::AddQos(AddQos { names: texts("fast slow"), ..AddQos::default() })]).unwrap();
    let fast = modify_account("physics", |it| it.settings = Some(settings("fast", "fast")));
    change(&mut scene, 0, [fast]).unwrap();
    let alice = accounting(&scene).association("lattice", "alice", "").unwrap();
    assert_eq!(accounting(&scene).default_qos(alice), Some("fast"));
    let names: Vec<_> = accounting(&scene).allowed_qos(alice).iter().map(|qos| &qos.row.name[..]).collect();
    assert_eq!(names, ["normal", "fast"]);
    let slow = modify_account("lattice", |it| it.settings = Some(settings("", "slow")));
    assert!(change(&mut scene, 0, [slow]).unwrap_err().starts_with("7011"));
}

#[test]
fn accounts_with_jobs_stay() {
    let mut scene = site();
    let mut spec = batch();
    (spec.policy.account, spec.identity.user_name) = ("lattice".to_owned(), "alice".to_owned());
    scene.submit(spec);
    let physics = || Change::DeleteAccounts(AssociationFilter { accounts: texts("physics"), ..Default::default() });
    let refused = change(&mut scene, 0, [physics()]).unwrap_err();
    assert!(refused.starts_with("7001") && refused.contains("JobID = 1 "), "{refused}");
    scene.cancel(ALICE, 1);
    change(&mut scene, 0, [physics()]).unwrap();
    // Users outlive their accounts, without a default one.
    assert_eq!(accounting(&scene).users.keys().collect::<Vec<_>>(), ["alice", "bob", "root"]);
    assert_eq!(accounting(&scene).users["alice"].default_account, "");
}

#[test]
fn a_coordinator_cannot_make_a_new_user_an_administrator() {
    let mut scene = site();
    let bob = Coordinators { accounts: texts("physics"), users: texts("bob") };
    change(&mut scene, 0, [Change::AddCoordinators(bob)]).unwrap();
    let carol = |level: AdminLevel| {
        let (names, accounts, admin_level) = (texts("carol"), texts("lattice"), Some(level.into()));
        Change::AddUsers(AddUsers { names, accounts, admin_level, ..AddUsers::default() })
    };
    assert_eq!(change(&mut scene, BOB, [carol(AdminLevel::Administrator)]), Err("2002 ".to_owned()));
    assert_eq!(change(&mut scene, BOB, [carol(AdminLevel::None)]), Ok(2));
}

#[test]
fn a_coordinator_has_no_rights_for_jobs_in_other_accounts() {
    let mut scene = site();
    let bob = Change::AddCoordinators(Coordinators { accounts: texts("physics"), users: texts("bob") });
    change(&mut scene, 0, [bob, account("art", ""), users("alice", "art physics")]).unwrap();
    let bob = Origin { user_name: "bob".to_owned(), ..origin(BOB, Channel::Client) };
    let sluid = scene.submit(batch());
    for (name, is_allowed) in [("art", false), ("Physics", true)] {
        let update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
        let update = update.with(JobField::Account, |spec| spec.policy.account = name.into());
        assert_eq!(matches!(scene.by(bob.clone(), Body::UpdateJob(update)), Outcome::Done(_)), is_allowed);
    }
    let first = scene.submit_het(batch(), vec![changed(batch(), |it| it.policy.account = "art".into())]).unwrap();
    let target = Some(JobTarget { job_id: scene.job(first).row.job_id, ..JobTarget::default() });
    let outcome = scene.by(bob, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
    assert!(matches!(outcome, Outcome::Rejected(answer) if answer.error == 2002));
}

#[test]
fn without_enforcement_the_default_account_pays_for_one_that_the_user_lacks() {
    let mut scene = site();
    change(&mut scene, 0, [account("arts", ""), users("alice", "arts")]).unwrap();
    let naming = |name: &str| changed(batch(), |spec| spec.policy.account = name.to_owned());
    for (named, pays) in [("physics", "lattice"), ("nosuch", "lattice"), ("Arts", "arts"), ("", "lattice")] {
        let submitted = scene.submit(naming(named));
        let updated = scene.submit(naming("arts"));
        let update = UpdateJob::of(JobTarget { sluid: updated, ..JobTarget::default() });
        scene.client(0, Body::UpdateJob(update.with(JobField::Account, |spec| spec.policy.account = named.into())));
        let component = scene.submit_het(batch(), vec![naming(named)]).unwrap() + 1;
        for sluid in [submitted, updated, component] {
            assert_eq!(scene.job(sluid).spec().policy.account, pays, "{named}, {sluid}");
        }
    }
    let of_stranger = scene.submit(changed(naming("physics"), |spec| spec.identity.user_name = "carol".into()));
    assert_eq!(scene.job(of_stranger).spec().policy.account, "physics");
}
