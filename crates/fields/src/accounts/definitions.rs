//! The definitions that exist once in Slurm, and of which each cluster keeps a copy: where two clusters differ, and the
//! changes that make the other cluster equal to this one.
//!
//! A QOS and a license belong into every cluster. An account and a user need only be equal where both clusters have them.

use std::collections::BTreeSet;

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::change_resources::How;
use muster_proto::durable::{
    AccountRow, AddQos, AssociationFilter, ChangeResources, Coordinators, Limit, ModifyAccounts, ModifyQos,
    ModifyUsers, NameChanges, QosRow, QosSettings, ResourceRow,
};

use super::directory::Directory;
use super::values::{NO_FACTOR, NO_LIMIT, NO_TIME};

/// How the other cluster differs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DifferenceKind {
    MissingQos,
    ExtraQos,
    OtherQos,
    OtherAccount,
    OtherAdminLevel,
    MissingLicense,
    ExtraLicense,
    OtherLicense,
}

/// One record that differs.
pub struct Difference {
    pub kind: DifferenceKind,
    pub name: String,
    changes: Vec<Change>,
    /// Sets what a QOS preempts, which needs all other QOS.
    last_change: Option<Change>,
}

impl DifferenceKind {
    /// The words before the name of the record. "It" is the other cluster.
    pub fn text(self) -> &'static str {
        match self {
            Self::MissingQos => "it lacks the QOS",
            Self::ExtraQos => "only it has the QOS",
            Self::OtherQos => "it has other settings for the QOS",
            Self::OtherAccount => "it has another description, organization or coordinator for the account",
            Self::OtherAdminLevel => "it has another AdminLevel for the user",
            Self::MissingLicense => "it lacks the license",
            Self::ExtraLicense => "only it has the license",
            Self::OtherLicense => "it has other settings for the license",
        }
    }

    /// Whether only this cluster has the record.
    pub fn is_missing(self) -> bool {
        matches!(self, Self::MissingQos | Self::MissingLicense)
    }

    /// Whether only the other cluster has the record. No change deletes it.
    pub fn is_extra(self) -> bool {
        matches!(self, Self::ExtraQos | Self::ExtraLicense)
    }
}

/// Returns the differences by kind and name.
pub fn differences(own: &Directory, other: &Directory) -> Vec<Difference> {
    let subjects = [of_qos, of_accounts, of_users, of_licenses];
    let mut all: Vec<Difference> = subjects.iter().flat_map(|compare| compare(own, other)).collect();
    all.sort_by(|a, b| (a.kind, &a.name).cmp(&(b.kind, &b.name)));
    all
}

/// Returns the changes of the other cluster that remove these differences.
pub fn changes(differences: &[Difference]) -> Vec<Change> {
    let last = differences.iter().filter_map(|it| it.last_change.as_ref());
    differences.iter().flat_map(|it| &it.changes).chain(last).cloned().collect()
}

/// Returns the settings that turn the QOS `present` into `wanted`.
pub fn qos_settings(wanted: &QosRow, present: &QosRow) -> QosSettings {
    let is_dropped = |old: &&Limit| !wanted.limits.iter().any(|new| (new.kind, &new.tres) == (old.kind, &old.tres));
    let dropped = present.limits.iter().filter(is_dropped).map(|old| Limit { value: NO_LIMIT, ..old.clone() });
    QosSettings {
        description: Some(wanted.description.clone()),
        priority: Some(wanted.priority),
        flags: Some(replaced_by(&wanted.flags)),
        preempt: Some(replaced_by(&wanted.preempt)),
        preempt_mode: Some(wanted.preempt_mode.clone()),
        grace_s: Some(wanted.grace_s),
        preempt_exempt_s: Some(wanted.preempt_exempt_s.unwrap_or(NO_TIME)),
        usage_factor: Some(wanted.usage_factor.unwrap_or(NO_FACTOR)),
        limit_factor: Some(wanted.limit_factor.unwrap_or(NO_FACTOR)),
        usage_threshold: Some(wanted.usage_threshold.unwrap_or(NO_FACTOR)),
        limits: dropped.chain(wanted.limits.iter().cloned()).collect(),
        reset_usage: false,
    }
}

fn of_qos(own: &Directory, other: &Directory) -> Vec<Difference> {
    // Each cluster has its own ids, and only a new cluster's `normal` has upper case in its description.
    let comparable = |row: &QosRow| QosRow { qos: 0, description: row.description.to_lowercase(), ..row.clone() };
    let mut found = Vec::new();
    for row in own.qos.values() {
        let names = vec![row.name.clone()];
        // The old list is cleared first, because the cluster refuses a loop of preemption after each change.
        let first = |present: &QosRow| QosSettings { preempt: Some(replaced_by(&[])), ..qos_settings(row, present) };
        let modify = |settings| Change::ModifyQos(ModifyQos { names: names.clone(), settings: Some(settings) });
        let (kind, change) = match other.qos_named(&row.name) {
            Some(its) if comparable(its) == comparable(row) => continue,
            Some(its) => (DifferenceKind::OtherQos, modify(first(its))),
            None => {
                let add = AddQos { names: names.clone(), settings: Some(first(&QosRow::default())) };
                (DifferenceKind::MissingQos, Change::AddQos(add))
            }
        };
        let mut difference = Difference::new(kind, &row.name, vec![change]);
        if !row.preempt.is_empty() {
            let preempt = Some(replaced_by(&row.preempt));
            difference.last_change = Some(modify(QosSettings { preempt, ..QosSettings::default() }));
        }
        found.push(difference);
    }
    for row in other.qos.values().filter(|row| own.qos_named(&row.name).is_none()) {
        found.push(Difference::new(DifferenceKind::ExtraQos, &row.name, Vec::new()));
    }
    found
}

fn of_accounts(own: &Directory, other: &Directory) -> Vec<Difference> {
    let is_in_both = |user: &&String| own.users.contains_key(*user) && other.users.contains_key(*user);
    let coordinators =
        |row: &AccountRow| -> BTreeSet<String> { row.coordinators.iter().filter(is_in_both).cloned().collect() };
    let mut found = Vec::new();
    for (name, row) in &own.accounts {
        let Some(its) = other.accounts.get(name) else { continue };
        let mut changes = Vec::new();
        if row.description != its.description || row.organization != its.organization {
            changes.push(Change::ModifyAccounts(ModifyAccounts {
                filter: Some(AssociationFilter { accounts: vec![name.clone()], ..AssociationFilter::default() }),
                description: Some(row.description.clone()),
                organization: Some(row.organization.clone()),
                ..ModifyAccounts::default()
            }));
        }
        let (wanted, present) = (coordinators(row), coordinators(its));
        let pair = |user: &String| Coordinators { accounts: vec![name.clone()], users: vec![user.clone()] };
        changes.extend(wanted.difference(&present).map(pair).map(Change::AddCoordinators));
        changes.extend(present.difference(&wanted).map(pair).map(Change::DeleteCoordinators));
        if !changes.is_empty() {
            found.push(Difference::new(DifferenceKind::OtherAccount, name, changes));
        }
    }
    found
}

fn of_users(own: &Directory, other: &Directory) -> Vec<Difference> {
    let mut found = Vec::new();
    for (name, row) in &own.users {
        if other.users.get(name).is_some_and(|its| its.admin_level != row.admin_level) {
            let filter = Some(AssociationFilter { users: vec![name.clone()], ..AssociationFilter::default() });
            let change = ModifyUsers { filter, admin_level: Some(row.admin_level), ..ModifyUsers::default() };
            found.push(Difference::new(DifferenceKind::OtherAdminLevel, name, vec![Change::ModifyUsers(change)]));
        }
    }
    found
}

/// The share of a license belongs to one cluster, and is neither compared nor copied.
fn of_licenses(own: &Directory, other: &Directory) -> Vec<Difference> {
    let is_same = |a: &ResourceRow, b: &ResourceRow| a.name == b.name && a.server == b.server;
    let name = |row: &ResourceRow| format!("{}@{}", row.name, row.server);
    let definition = |row: &ResourceRow| ChangeResources {
        licenses: vec![name(row)],
        description: Some(row.description.clone()),
        server_type: Some(row.server_type.clone()),
        count: Some(row.count),
        absolute: Some(row.absolute),
        ..ChangeResources::default()
    };
    let mut found = Vec::new();
    for row in &own.resources {
        let (kind, how) = match other.resources.iter().find(|its| is_same(row, its)) {
            Some(its) if definition(its) == definition(row) => continue,
            Some(_) => (DifferenceKind::OtherLicense, How::Modify),
            None => (DifferenceKind::MissingLicense, How::Add),
        };
        let change = Change::ChangeResources(ChangeResources { how: how.into(), ..definition(row) });
        found.push(Difference::new(kind, &name(row), vec![change]));
    }
    for its in other.resources.iter().filter(|its| !own.resources.iter().any(|row| is_same(row, its))) {
        found.push(Difference::new(DifferenceKind::ExtraLicense, &name(its), Vec::new()));
    }
    found
}

fn replaced_by(names: &[String]) -> NameChanges {
    NameChanges { replace: true, add: names.to_vec(), remove: Vec::new() }
}

impl Difference {
    fn new(kind: DifferenceKind, name: &str, changes: Vec<Change>) -> Self {
        Self { kind, name: name.to_owned(), changes, last_change: None }
    }
}
