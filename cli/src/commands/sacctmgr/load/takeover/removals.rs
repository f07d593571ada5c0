//! What the cluster has, and the other site has not. The planner of `load` removes nothing.

use std::collections::BTreeSet;

use muster_fields::accounts::{Directory, ROOT};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{
    AssociationFilter, AssociationRow, AssociationSettings, Coordinators, Limit, ModifyAccounts, ModifyUsers,
    NameChanges, QosNames, WorkloadKeys,
};

use super::super::super::parse::settings;
use super::super::super::parse::word::Word;
use super::super::file::{Line, Title};
use super::OldAccounts;

/// Account, user and partition.
type Key = (String, String, String);

/// Removes limits, lists of QOS, coordinators and keys from the associations and users that both sites have.
pub(super) fn of_settings(lines: &[Line], known: &Directory) -> Vec<Change> {
    let mut changes = Vec::new();
    for ((account, user, partition), line) in associations(lines) {
        changes.extend(known.association(&account, &user, &partition).and_then(|own| of_association(&own.row, line)));
        let names = |key: &str| option(line, key).map(Word::names);
        let Some((keys, accounts)) = names("wckeys").zip(names("coordinator")) else { continue };
        let own = known.users.get(&user).into_iter().flat_map(|row| &row.wckeys);
        let wckeys: Vec<String> = own.filter(|key| !keys.contains(key)).cloned().collect();
        if !wckeys.is_empty() {
            changes.push(Change::DeleteWckeys(WorkloadKeys { users: vec![user.clone()], wckeys }));
        }
        let own = known.accounts.values().filter(|row| row.coordinators.contains(&user));
        let accounts: Vec<String> = own.map(|row| row.name.clone()).filter(|name| !accounts.contains(name)).collect();
        if !accounts.is_empty() {
            changes.push(Change::DeleteCoordinators(Coordinators { accounts, users: vec![user] }));
        }
    }
    changes
}

/// Deletes associations of users, then accounts from the bottom up, then QOS.
pub(super) fn of_rows(old: &OldAccounts, lines: &[Line], known: &Directory) -> Vec<Change> {
    let wanted: BTreeSet<Key> = associations(lines).map(|(key, _)| key).collect();
    let rows = known.associations().into_iter().rev().map(|member| member.row);
    let gone = rows.filter(|row| !wanted.contains(&(row.account.clone(), row.user.clone(), row.partition.clone())));
    let (accounts, users): (Vec<AssociationRow>, Vec<AssociationRow>) = gone.partition(|row| row.user.is_empty());
    let qos = known.qos.values().map(|row| row.name.clone());
    let qos = qos.filter(|name| !old.qos.iter().any(|row| row["Name"].eq_ignore_ascii_case(name)));
    let users = users.iter().map(|row| Change::DeleteUsers(filter(row)));
    let accounts = accounts.iter().map(|row| Change::DeleteAccounts(filter(row)));
    users.chain(accounts).chain(qos.map(|name| Change::DeleteQos(QosNames { names: vec![name] }))).collect()
}

/// Changes that remove those of `own` that `wanted` does not have.
pub(super) fn removed_limits(own: &[Limit], wanted: &[Limit]) -> Vec<Limit> {
    let gone = own.iter().filter(|own| !wanted.iter().any(|it| (it.kind, &it.tres) == (own.kind, &own.tres)));
    gone.map(|own| Limit { value: u64::MAX, ..own.clone() }).collect()
}

fn of_association(row: &AssociationRow, line: &Line) -> Option<Change> {
    let mut wanted = AssociationSettings::default();
    // The words about the account or the user itself are none of these.
    line.options.iter().filter(|word| !word.is("partition", 9)).for_each(|word| _ = settings::read(word, &mut wanted));
    // `+name` is added to what there is, so the list is inherited again first. The root's list is replaced as a whole.
    let has_other_qos = line.title != Title::Cluster && row.qos.is_some() && row.qos != wanted.qos;
    let settings = AssociationSettings {
        limits: removed_limits(&row.limits, &wanted.limits),
        qos: has_other_qos.then(|| NameChanges { replace: true, ..NameChanges::default() }),
        ..AssociationSettings::default()
    };
    let (filter, settings) = (Some(filter(row)), Some(settings).filter(|it| *it != AssociationSettings::default())?);
    Some(match row.user.is_empty() {
        true => {
            Change::ModifyAccounts(ModifyAccounts { filter, settings: Some(settings), ..ModifyAccounts::default() })
        }
        false => Change::ModifyUsers(ModifyUsers { filter, settings: Some(settings), ..ModifyUsers::default() }),
    })
}

fn filter(row: &AssociationRow) -> AssociationFilter {
    let of_user = |name: &String| if row.user.is_empty() { Vec::new() } else { vec![name.clone()] };
    AssociationFilter {
        accounts: vec![row.account.clone()],
        users: of_user(&row.user),
        partitions: of_user(&row.partition),
        ..AssociationFilter::default()
    }
}

fn associations(lines: &[Line]) -> impl Iterator<Item = (Key, &Line)> {
    let mut parent = ROOT;
    lines.iter().filter_map(move |line| {
        let (account, user) = match line.title {
            Title::Parent => {
                parent = &line.name;
                return None;
            }
            Title::Qos => return None,
            Title::Cluster => (ROOT, ""),
            Title::Account => (line.name.as_str(), ""),
            Title::User => (parent, line.name.as_str()),
        };
        let partition = option(line, "partition").map_or("", Word::value);
        Some(((account.to_owned(), user.to_owned(), partition.to_owned()), line))
    })
}

fn option<'a>(line: &'a Line, key: &str) -> Option<&'a Word> {
    line.options.iter().find(|word| word.is(key, key.len()))
}
