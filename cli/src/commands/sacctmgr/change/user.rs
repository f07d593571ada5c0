//! `add`, `modify` and `delete user`.

use muster_fields::accounts::texts::user::added_text;
use muster_fields::accounts::texts::{association, lines};
use muster_fields::accounts::{Directory, Key, ROOT, part, select, user_filters};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddUsers, AssociationFilter, ModifyUsers, WorkloadKeys};
use muster_proto::wire::AccountingPart;

use super::super::parse;
use super::super::parse::conditions::read_selection;
use super::super::parse::statement::Statement;
use super::super::parse::user::CONDITIONS;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::rights::commit_with_rights;
use crate::connect::user_id;

/// A change of the users themselves needs one of these conditions, unless it has none at all.
const OF_USERS: [Key; 7] =
    [Key::Names, Key::AdminLevels, Key::DefaultAccounts, Key::DefaultWckeys, Key::Qos, Key::DefaultQos, Key::Parents];
const ADDING_DENIED: &str = " error: Problem adding user associations: Access/permission denied (Only \
    admins/operators/coordinators can add accounts)";

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let mut change = parse::user::add(words, session.cluster())?;
    let (users, accounts) = (change.names.clone(), change.accounts.clone());
    let directory = session.directory_with(AccountingPart { users, accounts, with_members: false })?;
    let is_new = change.names.iter().any(|name| !directory.users.contains_key(name));
    if is_new && change.accounts.is_empty() && change.wckeys.is_empty() {
        return Err(Stop::error(" Need name of account to add user to."));
    }
    confirm_unknown(session, &directory, &change.names)?;
    let skipped = leave_out_unknown(session, &directory, &mut change);
    if !skipped.is_empty() && change.accounts.is_empty() {
        return Err(nothing_new(&skipped));
    }
    let plan = session.plan(vec![Change::AddUsers(change.clone())], ADDING_DENIED)?;
    if plan.effects.all.is_empty() {
        return Err(nothing_new(if skipped.is_empty() { "Request didn't affect anything\n" } else { &skipped }));
    }
    let text = added_text(&plan.effects, &change, &skipped);
    // A level that is asked for is not replaced.
    if change.admin_level.is_some() { plan.commit(&text) } else { commit_with_rights(session, plan, &text) }
}

/// `why` is whole lines.
fn nothing_new(why: &str) -> Stop {
    Stop::told(format!(
        "{why}Nothing added.\nMake sure the accounts requested here have been added to the system/cluster. (sacctmgr add \
         account...)",
    ))
}

/// Asks about users that this host does not know.
fn confirm_unknown(session: &Session, directory: &Directory, names: &[String]) -> Result<(), Stop> {
    let is_unknown = |name: &&String| !directory.users.contains_key(*name) && user_id(name).is_err();
    for name in names.iter().filter(is_unknown) {
        let question = format!("There is no uid for user '{name}'\nAre you sure you want to continue?");
        if !session.is_wanted(&question) {
            return Err(Stop::quiet(1));
        }
    }
    Ok(())
}

/// Removes the accounts that do not exist from the change. Returns a line for each of them.
fn leave_out_unknown(session: &Session, directory: &Directory, change: &mut AddUsers) -> String {
    // With `PrivateData`, the caller may not see which accounts there are.
    let is_hidden = !directory.accounts.contains_key(ROOT);
    let (known, unknown): (Vec<_>, Vec<_>) =
        change.accounts.drain(..).partition(|name| is_hidden || directory.is_in_tree(name));
    change.accounts = known;
    if unknown.contains(&change.default_account) {
        change.default_account.clear();
    }
    let line = |name: &String| format!("No account {name} on cluster {}, skipping.", directory.cluster);
    unknown.iter().map(|name| session.about_cluster(line(name)) + "\n").collect()
}

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let change = parse::user::modify(&statement.settings)?;
    let is_reset_only = change == ModifyUsers { reset_usage: true, ..ModifyUsers::default() };
    let selection = read_selection(&statement.conditions, CONDITIONS, &select::user_keys(), &[Key::Partitions])?;
    if change.reset_usage && !selection.has(Key::Accounts) {
        return Err(Stop::error("sacctmgr: error: An account must be specified"));
    }
    let user_change = ModifyUsers { settings: None, reset_usage: false, ..change.clone() };
    let association_change =
        ModifyUsers { settings: change.settings, reset_usage: change.reset_usage, ..ModifyUsers::default() };
    let of_user = user_change != ModifyUsers::default();
    let of_associations = association_change != ModifyUsers::default();
    if of_user && !statement.conditions.is_empty() && !selection.names_any(&OF_USERS) {
        return Err(Stop::error(" There was a problem with your 'where' options."));
    }
    let directory = session.directory_for(&selection, part::of_users)?;
    let selected = select::users_to_change(&directory, &selection);
    let mut changes = Vec::new();
    if of_associations {
        for filter in user_filters(&directory, &selected.associations) {
            changes.push(Change::ModifyUsers(ModifyUsers { filter: Some(filter), ..association_change.clone() }));
        }
    }
    // This comes last, because it can rename the user.
    if of_user && !selected.names.is_empty() {
        let filter = AssociationFilter { users: selected.names, ..AssociationFilter::default() };
        changes.push(Change::ModifyUsers(ModifyUsers { filter: Some(filter), ..user_change }));
    }
    let nothing = association::nothing_modified("user", of_user, of_associations);
    let plan = session.plan(changes, "")?;
    if plan.effects.all.is_empty() {
        return Err(Stop::told(nothing));
    }
    if is_reset_only {
        return plan.commit_reset();
    }
    let text = association::modified_text(&plan.effects, ("users", Kind::User), "user associations");
    plan.commit(&text)
}

pub(in super::super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let selection = read_selection(words, CONDITIONS, &select::user_keys(), &[Key::Partitions])?;
    if !selection.names_any(&OF_USERS) && !selection.names_any(&[Key::Accounts, Key::Partitions, Key::Wckeys]) {
        return Err(Stop::no_conditions());
    }
    let directory = session.directory_for(&selection, part::of_users)?;
    let selected = select::users_to_change(&directory, &selection);
    if selected.names.is_empty() {
        return Err(Stop::told(" Nothing deleted"));
    }
    if selection.has(Key::Wckeys) {
        return delete_wckeys(session, selected.names, selection.of(Key::Wckeys));
    }
    let is_narrowed = select::narrows_associations(&selection);
    let is_whole = !is_narrowed && !selection.has(Key::Clusters);
    let filters = if is_narrowed {
        user_filters(&directory, &selected.associations)
    } else {
        vec![AssociationFilter { users: selected.names, ..AssociationFilter::default() }]
    };
    let plan = session.plan(filters.into_iter().map(Change::DeleteUsers).collect(), "")?;
    let mut users = plan.effects.names(Kind::User);
    users.sort();
    if plan.effects.all.is_empty() {
        return Err(Stop::told(" Nothing deleted"));
    }
    if is_whole {
        return plan.commit(&format!(" Deleting users...\n{}", lines(&users)));
    }
    let cluster = &session.site.config.cluster_name;
    let associations: String = plan.effects.of(Kind::Association).map(|it| association::deleted(cluster, it)).collect();
    let mut text = format!(" Deleting user associations...\n{associations}");
    users.retain(|name| !session.elsewhere().any(|directory| directory.users.contains_key(name)));
    if !users.is_empty() {
        text += &format!(" Deleting users (No Associations)...\n{}", lines(&users));
    }
    plan.commit(&text)
}

fn delete_wckeys(session: &Session, users: Vec<String>, wckeys: &[String]) -> Result<(), Stop> {
    let change = Change::DeleteWckeys(WorkloadKeys { users, wckeys: wckeys.to_vec() });
    let plan = session.plan(vec![change], "")?;
    let deleted = lines(&plan.effects.deleted_wckeys());
    match deleted.is_empty() {
        true => Err(Stop::told(" Nothing deleted")),
        false => plan.commit(&format!(" Deleting user WCKeys...\n{deleted}")),
    }
}
