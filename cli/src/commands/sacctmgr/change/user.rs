//! `add`, `modify` and `delete user`.

use muster_fields::accounts::texts::user::added_text;
use muster_fields::accounts::texts::{association, lines};
use muster_fields::accounts::{Conditions, Directory, Key, ROOT, select};
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddUsers, AssociationFilter, ModifyUsers, WorkloadKeys};

use super::super::parse;
use super::super::parse::conditions::read_conditions;
use super::super::parse::statement::Statement;
use super::super::parse::user::CONDITIONS;
use super::super::parse::word::Word;
use super::super::session::Session;
use super::super::stop::Stop;
use super::members;
use super::rights::commit_with_rights;
use crate::connect::user_id;

/// Conditions on users that only a listing can answer.
const OF_USERS: [Key; 3] = [Key::AdminLevels, Key::DefaultAccounts, Key::DefaultWckeys];
/// Likewise, on their associations.
const OF_ASSOCIATIONS: [Key; 3] = [Key::Qos, Key::DefaultQos, Key::Parents];
const ADDING_DENIED: &str = " error: Problem adding user associations: Access/permission denied (Only \
    admins/operators/coordinators can add accounts)";

pub(in super::super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let mut change = parse::user::add(words, session.cluster())?;
    let directory = session.directory()?;
    let is_new = change.names.iter().any(|name| !directory.users.contains_key(name));
    if is_new && change.accounts.is_empty() && change.wckeys.is_empty() {
        return Err(Stop::error(" Need name of account to add user to."));
    }
    confirm_unknown(session, &directory, &change.names)?;
    let skipped = leave_out_unknown(&directory, &mut change);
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
fn leave_out_unknown(directory: &Directory, change: &mut AddUsers) -> String {
    // With `PrivateData`, the caller may not see which accounts there are.
    let is_hidden = !directory.accounts.contains_key(ROOT);
    let (known, unknown): (Vec<_>, Vec<_>) =
        change.accounts.drain(..).partition(|name| is_hidden || directory.is_in_tree(name));
    change.accounts = known;
    if unknown.contains(&change.default_account) {
        change.default_account.clear();
    }
    let line = |name: &String| format!("No account {name} on cluster {}, skipping.\n", directory.cluster);
    unknown.iter().map(line).collect()
}

pub(in super::super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let change = parse::user::modify(&statement.settings)?;
    let is_reset_only = change == ModifyUsers { reset_usage: true, ..ModifyUsers::default() };
    let conditions = read_conditions(&statement.conditions, CONDITIONS, Key::Names)?;
    if change.reset_usage && !conditions.names_any(&[Key::Accounts]) {
        return Err(Stop::error("sacctmgr: error: An account must be specified"));
    }
    let of_associations = change.settings.is_some() || change.reset_usage;
    let of_user = ModifyUsers { settings: None, reset_usage: false, ..change.clone() } != ModifyUsers::default();
    // The cluster would take these conditions to mean all users.
    let selects_users = [&[Key::Names][..], &OF_USERS, &OF_ASSOCIATIONS].iter().any(|keys| conditions.names_any(keys));
    if of_user && !selects_users && conditions.names_any(&[Key::Accounts, Key::Partitions, Key::Clusters]) {
        return Err(Stop::error(" There was a problem with your 'where' options."));
    }
    let nothing = association::nothing_modified("user", of_user, of_associations);
    let each = |filter| Change::ModifyUsers(ModifyUsers { filter: Some(filter), ..change.clone() });
    let plan = session.plan(filters(session, &conditions, &nothing)?.into_iter().map(each).collect(), "")?;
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
    let conditions = read_conditions(words, CONDITIONS, Key::Names)?;
    if !conditions.names_any(&[Key::Names, Key::Accounts, Key::Partitions, Key::Wckeys])
        && !conditions.names_any(&OF_USERS)
        && !conditions.names_any(&OF_ASSOCIATIONS)
    {
        return Err(Stop::no_conditions());
    }
    let filters = filters(session, &conditions, " Nothing deleted")?;
    if conditions.names_any(&[Key::Wckeys]) {
        return delete_wckeys(
            session,
            filters.into_iter().flat_map(|it| it.users).collect(),
            conditions.of(Key::Wckeys),
        );
    }
    let is_whole = !conditions.names_any(&[Key::Clusters])
        && filters.iter().all(|it| it.accounts.is_empty() && it.partitions.is_empty());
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

/// What the cluster looks for. `none`: printed if no user matches.
fn filters(session: &Session, conditions: &Conditions, none: &str) -> Result<Vec<AssociationFilter>, Stop> {
    if conditions.names_any(&OF_ASSOCIATIONS) {
        let directory = session.directory()?;
        let users = select::users(&directory, conditions);
        let rows =
            members::chosen(&directory, conditions, |row| users.binary_search_by(|it| it.name.cmp(&row.user)).is_ok());
        return if rows.is_empty() { Err(Stop::told(none)) } else { Ok(members::filters(&directory, &rows)) };
    }
    if conditions.has(Key::Qos) {
        return Err(Stop::error("sacctmgr: error: QOS= as a condition needs a name"));
    }
    if !conditions.takes(Key::Clusters, &session.site.config.cluster_name) {
        return Err(Stop::told(none));
    }
    let mut users = conditions.of(Key::Names).to_vec();
    if conditions.names_any(&OF_USERS) {
        users = select::users(&session.directory()?, conditions).iter().map(|row| row.name.clone()).collect();
        if users.is_empty() {
            return Err(Stop::told(none));
        }
    }
    let of = |key| conditions.of(key).to_vec();
    Ok(vec![AssociationFilter {
        users,
        accounts: of(Key::Accounts),
        partitions: of(Key::Partitions),
        ..AssociationFilter::default()
    }])
}
