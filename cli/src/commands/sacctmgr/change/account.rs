//! `add`, `modify` and `delete account`.

use std::collections::BTreeSet;

use muster_fields::accounts::texts::account::added_text;
use muster_fields::accounts::texts::{association, lines};
use muster_fields::accounts::{Directory, Key, part, select, user_filters};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{
    AccountingEffect, AddAccounts, AssociationFilter, AssociationRow, ModifyAccounts, ModifyUsers,
};

use super::super::parse;
use super::super::parse::account::CONDITIONS;
use super::super::parse::conditions::read_selection;
use super::super::parse::statement::Statement;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::rights::commit_with_rights;

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let change = parse::account::add(words, session.cluster())?;
    let plan = session
        .plan(as_defined_elsewhere(session, &change), " error: Only admins/operators/coordinators can add accounts")?;
    if plan.effects.all.is_empty() {
        let cluster = &session.site.config.cluster_name;
        let line = |name| session.about_cluster(format!(" Already existing account {name} on cluster {cluster}"));
        return Err(Stop::told(change.names.iter().map(line).collect::<Vec<_>>().join("\n")));
    }
    let mut new = plan.effects.names(Kind::Account);
    new.retain(|name| !session.elsewhere().any(|directory| directory.accounts.contains_key(name)));
    let text = added_text(&new, &plan.effects, &change);
    commit_with_rights(session, plan, &text)
}

/// An account that another cluster has already keeps its description and its organization.
fn as_defined_elsewhere(session: &Session, change: &AddAccounts) -> Vec<Change> {
    let mut new = AddAccounts { names: Vec::new(), ..change.clone() };
    let mut changes = Vec::new();
    for name in &change.names {
        match session.elsewhere().find_map(|directory| directory.accounts.get(name)) {
            Some(row) => changes.push(AddAccounts {
                names: vec![name.clone()],
                description: Some(row.description.clone()),
                organization: Some(row.organization.clone()),
                ..change.clone()
            }),
            None => new.names.push(name.clone()),
        }
    }
    changes.into_iter().chain([new]).filter(|it| !it.names.is_empty()).map(Change::AddAccounts).collect()
}

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let mut change = parse::account::modify(&statement.settings)?;
    let is_reset_only = change == ModifyAccounts { reset_usage: true, ..ModifyAccounts::default() };
    let selection =
        read_selection(&statement.conditions, CONDITIONS, &select::account_keys(), &[Key::Users, Key::Partitions])?;
    if change.reset_usage && !selection.has(Key::Names) {
        return Err(Stop::error("sacctmgr: error: An association name is required to remove usage"));
    }
    let of_account = change.description.is_some() || change.organization.is_some();
    let of_associations = change.settings.is_some() || change.parent.is_some() || change.reset_usage;
    let nothing = association::nothing_modified("account", of_account, of_associations);
    let directory = session.directory_for(&selection, part::of_accounts)?;
    let selected = select::accounts_to_change(&directory, &selection);
    let names_users = selection.of(Key::Users).iter().any(|name| !name.is_empty());
    let mut changes = Vec::new();
    if names_users && !of_account && change.parent.is_none() {
        let of_users =
            ModifyUsers { settings: change.settings, reset_usage: change.reset_usage, ..ModifyUsers::default() };
        for filter in user_filters(&directory, &selected.associations) {
            changes.push(Change::ModifyUsers(ModifyUsers { filter: Some(filter), ..of_users.clone() }));
        }
    } else {
        // The association of a user does not select the whole account.
        let is_narrowed = select::narrows_associations(&selection);
        let accounts = if is_narrowed { own_accounts(&selected.associations) } else { selected.names };
        if !accounts.is_empty() {
            change.filter = Some(AssociationFilter { accounts, ..AssociationFilter::default() });
            changes.push(Change::ModifyAccounts(change));
        }
    }
    if changes.is_empty() {
        return Err(Stop::told(nothing));
    }
    let plan = session.plan(changes, "")?;
    if plan.effects.all.is_empty() {
        return Err(Stop::told(nothing));
    }
    if is_reset_only {
        return plan.commit_reset();
    }
    let text = association::modified_text(&plan.effects, ("accounts", Kind::Account), "account associations");
    plan.commit(&text)
}

pub(in super::super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    // An empty `User=` or `Partition=` would select the account's own association, which takes all others along.
    let selection = read_selection(words, CONDITIONS, &select::account_keys(), &[])?;
    if selection.keys().all(|key| matches!(key, Key::Clusters | Key::WithAssociations)) {
        return Err(Stop::no_conditions());
    }
    let directory = session.directory_for(&selection, part::of_accounts)?;
    let selected = select::accounts_to_change(&directory, &selection);
    if selected.names.is_empty() {
        return Err(Stop::told(" Nothing deleted"));
    }
    if select::narrows_associations(&selection) || selection.has(Key::Clusters) {
        return delete_associations(session, &directory, &selected.associations);
    }
    let accounts = selected.names;
    let filter = AssociationFilter { accounts: accounts.clone(), ..AssociationFilter::default() };
    let plan = session.plan(vec![Change::DeleteAccounts(filter)], "")?;
    // Slurm does not name the accounts below.
    let mut deleted = plan.effects.names(Kind::Account);
    deleted.retain(|name| accounts.contains(name));
    deleted.sort();
    match deleted.is_empty() {
        true => Err(Stop::told(" Nothing deleted")),
        false => plan.commit(&format!(" Deleting accounts...\n{}", lines(&deleted))),
    }
}

/// An account's own association takes all below it along. The accounts stay.
fn delete_associations(session: &Session, directory: &Directory, rows: &[AssociationRow]) -> Result<(), Stop> {
    if rows.is_empty() {
        return Err(Stop::told(" Nothing deleted"));
    }
    let accounts = own_accounts(rows);
    let of_others: Vec<AssociationRow> = rows.iter().filter(|row| !accounts.contains(&row.account)).cloned().collect();
    let of_whole =
        accounts.iter().flat_map(|name| directory.members(name)).map(|member| AssociationRow::clone(&member.row));
    let own = rows.iter().filter(|row| row.user.is_empty()).cloned();
    let mut rows: Vec<AssociationRow> = own.chain(of_whole).chain(of_others.iter().cloned()).collect();
    let listed: BTreeSet<u32> = rows.iter().map(|row| row.association).collect();
    let is_below = |row: &AssociationRow| accounts.iter().any(|above| directory.is_within(&row.account, above));
    let all = directory.associations().into_iter().map(|member| member.row);
    rows.extend(all.filter(|row| !listed.contains(&row.association) && is_below(row)));
    let whole = AssociationFilter { accounts, keeps_accounts: true, ..AssociationFilter::default() };
    let whole = Some(whole).filter(|it| !it.accounts.is_empty());
    let single = user_filters(directory, &of_others).into_iter().map(Change::DeleteUsers);
    let plan = session.plan(whole.map(Change::DeleteAccounts).into_iter().chain(single).collect(), "")?;
    let line = |AssociationRow { account, user, partition, parent, .. }| {
        association::deleted(
            &directory.cluster,
            &AccountingEffect { account, user, partition, parent, ..AccountingEffect::default() },
        )
    };
    plan.commit(&format!(" Deleting account associations...\n{}", rows.into_iter().map(line).collect::<String>()))
}

/// The accounts whose own association is among the rows.
fn own_accounts(rows: &[AssociationRow]) -> Vec<String> {
    rows.iter().filter(|row| row.user.is_empty()).map(|row| row.account.clone()).collect()
}
