//! Accounts of the fake controller: physics with lattice below it, and alice and bob.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{
    AccountRow, AccountingEffect, AdminLevel, AssociationRow, ChangeAccounting, Limit, LimitKind, NameChanges, QosRow,
    ResourceRow, UserRow,
};
use muster_proto::wire::{AccountingList, AccountingPlan, AssociationInfo};

/// A file for `sacctmgr load`. The default account of carol is one that a later line adds.
pub(crate) const ACCOUNTS: &str = "\
# Accounts
Cluster - 'base':Fairshare=1:MaxJobs=50
Parent - 'root'
Account - 'physics':Description='physics':Fairshare=4
Parent - 'physics'
User - 'carol':DefaultAccount='optics':Fairshare=2:MaxJobs=3
User - 'bob':DefaultAccount='physics':AdminLevel='Operator':Fairshare=1
Account - 'optics':Description='light: waves':Organization='science':GrpTRES=cpu=8
Parent - 'optics'
User - 'carol':DefaultAccount='optics':Coordinator='optics'
";

pub(crate) fn accounting() -> AccountingList {
    AccountingList {
        has_other_clusters: false,
        accounts_without_association: Vec::new(),
        resources: vec![ResourceRow {
            name: "matlab".into(),
            server: "flex".into(),
            id: 1,
            count: 10,
            allowed: Some(50),
            ..ResourceRow::default()
        }],
        uses: Vec::new(),
        accounts: vec![
            account("lattice", "lattice gauge theory", &["bob"]),
            account("physics", "physics", &[]),
            account("root", "default root account", &[]),
        ],
        users: vec![
            user("alice", "lattice", AdminLevel::None),
            user("bob", "physics", AdminLevel::Operator),
            user("root", "root", AdminLevel::Administrator),
        ],
        associations: vec![
            association(1, "root", "", "", &[]),
            association(2, "root", "root", "", &[]),
            association(3, "physics", "", "root", &[(LimitKind::MaxJobs, "", 7), (LimitKind::GrpTres, "cpu", 64)]),
            association(4, "lattice", "", "physics", &[(LimitKind::MaxWallPerJob, "", 90)]),
            association(5, "lattice", "alice", "", &[]),
            association(6, "physics", "bob", "", &[(LimitKind::MaxTresPerJob, "mem", 2_048)]),
        ],
        qos: vec![QosRow { qos: 1, name: "normal".to_owned(), ..QosRow::default() }, fast()],
        cluster: "base".to_owned(),
    }
}

fn account(name: &str, description: &str, coordinators: &[&str]) -> AccountRow {
    let coordinators = coordinators.iter().map(|name| (*name).to_owned()).collect();
    AccountRow {
        name: name.to_owned(),
        description: description.to_owned(),
        organization: "science".to_owned(),
        coordinators,
    }
}

fn user(name: &str, account: &str, level: AdminLevel) -> UserRow {
    let (name, default_account) = (name.to_owned(), account.to_owned());
    UserRow { name, default_account, admin_level: level.into(), wckeys: vec!["k1".to_owned()], ..UserRow::default() }
}

fn association(id: u32, account: &str, user: &str, parent: &str, limits: &[(LimitKind, &str, u64)]) -> AssociationInfo {
    let limit = |(kind, tres, value): &(LimitKind, &str, u64)| Limit {
        kind: (*kind).into(),
        tres: (*tres).to_owned(),
        value: *value,
    };
    let row = AssociationRow {
        association: id,
        account: account.to_owned(),
        user: user.to_owned(),
        parent: parent.to_owned(),
        shares: 1,
        limits: limits.iter().map(limit).collect(),
        ..AssociationRow::default()
    };
    let qos = NameChanges { replace: true, add: vec!["normal".to_owned(), "fast".to_owned()], remove: Vec::new() };
    AssociationInfo { row: Some(row.clone()), in_force: Some(AssociationRow { qos: Some(qos), ..row }), deleted: false }
}

fn fast() -> QosRow {
    QosRow {
        qos: 2,
        name: "fast".to_owned(),
        description: "fast".to_owned(),
        priority: 50,
        flags: vec!["DenyOnLimit".to_owned()],
        preempt: vec!["normal".to_owned()],
        preempt_mode: "cancel".to_owned(),
        grace_s: 30,
        usage_factor: Some(2_500_000),
        ..QosRow::default()
    }
}

/// What the tests' changes would do.
pub(crate) fn plan(change: &ChangeAccounting) -> AccountingPlan {
    let effects = change.changes.iter().filter_map(|it| it.change.as_ref()).flat_map(effects).collect();
    AccountingPlan { effects, has_other_clusters: false }
}

fn effects(change: &Change) -> Vec<AccountingEffect> {
    let named = |kind: Kind, names: &[String]| {
        let effect = |name: &String| AccountingEffect { kind: kind.into(), name: name.clone(), ..Default::default() };
        names.iter().map(effect).collect::<Vec<_>>()
    };
    let association = |account: &str, user: &str, parent: &str| AccountingEffect {
        kind: Kind::Association.into(),
        account: account.to_owned(),
        user: user.to_owned(),
        parent: parent.to_owned(),
        ..AccountingEffect::default()
    };
    match change {
        Change::AddAccounts(add) => {
            let associations = add.names.iter().map(|name| association(name, "", &add.parent));
            named(Kind::Account, &add.names).into_iter().chain(associations).collect()
        }
        Change::AddQos(add) => named(Kind::Qos, &add.names),
        Change::ModifyQos(modify) => named(Kind::Qos, &modify.names),
        Change::AddUsers(add) => {
            let associations = add.accounts.iter().map(|account| association(account, &add.names[0], ""));
            named(Kind::User, &add.names).into_iter().chain(associations).collect()
        }
        Change::ModifyAccounts(_) => vec![association("physics", "", "root"), association("physics", "bob", "")],
        Change::ModifyUsers(_) => vec![association("physics", "bob", "")],
        Change::DeleteUsers(_) => vec![association("physics", "bob", "")],
        _ => Vec::new(),
    }
}
