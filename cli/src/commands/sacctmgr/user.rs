//! `add`, `modify` and `delete user`.

use muster_fields::records::admin_level;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddUsers, AdminLevel, AssociationFilter, AssociationSettings, ModifyUsers, WorkloadKeys};

use super::association;
use super::conditions::{Conditions, Key, Known};
use super::directory::{Directory, ROOT};
use super::list::matching_users;
use super::session::{Plan, Session, Statement, is_reset, lines};
use super::settings;
use super::stop::Stop;
use super::word::{Word, is_short_for};
use crate::connect::{to_stderr, user_id};

pub(super) const CONDITIONS: &[Known] = &[
    (Key::Names, "names", 1),
    (Key::Names, "users", 1),
    (Key::Accounts, "accounts", 2),
    (Key::Accounts, "acct", 4),
    (Key::AdminLevels, "adminlevel", 2),
    (Key::Clusters, "clusters", 1),
    (Key::DefaultAccounts, "defaultaccount", 8),
    (Key::DefaultWckeys, "defaultwckey", 8),
    (Key::Partitions, "partitions", 1),
    (Key::Wckeys, "wckeys", 1),
    (Key::Qos, "qoslevel", 1),
];
/// Conditions on users that only a listing can answer.
const OF_USERS: [Key; 3] = [Key::AdminLevels, Key::DefaultAccounts, Key::DefaultWckeys];

pub(super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let (mut change, mut settings) = (AddUsers::default(), AssociationSettings::default());
    for word in words {
        if word.is_bare() || word.is("names", 1) || word.is("users", 1) {
            change.names.extend(word.names());
        } else if word.is("accounts", 2) || word.is("acct", 4) {
            change.accounts.extend(word.names());
        } else if word.is("adminlevel", 2) {
            change.admin_level = level(word.value()).map(i32::from);
        } else if word.is("clusters", 1) {
            session.check_clusters(&word.names())?;
        } else if word.is("defaultaccount", 8) {
            change.default_account = word.value().to_lowercase();
        } else if word.is("defaultwckey", 8) {
            change.default_wckey = Some(word.value().to_lowercase());
        } else if word.is("partitions", 4) {
            change.partitions.extend(word.exact_names());
        } else if word.is("wckeys", 1) {
            change.wckeys.extend(word.names());
        } else if !settings::read(word, &mut settings)? {
            return Err(Stop::unknown_option(&word.text));
        }
    }
    if change.names.is_empty() {
        return Err(Stop::error(" Need name of user to add."));
    }
    if !change.default_account.is_empty() && !change.accounts.contains(&change.default_account) {
        change.accounts.push(change.default_account.clone());
    }
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    let directory = session.directory()?;
    let is_new = change.names.iter().any(|name| !directory.users.contains_key(name));
    if is_new && change.accounts.is_empty() && change.wckeys.is_empty() {
        return Err(Stop::error(" Need name of account to add user to."));
    }
    confirm_unknown(session, &directory, &change.names)?;
    let is_complete = leave_out_unknown(&directory, &mut change);
    if !is_complete && change.accounts.is_empty() {
        return Err(if is_new { Stop::error(" No associations or wckeys created.") } else { nothing_new() });
    }
    let plan = session.plan(vec![Change::AddUsers(change.clone())], "adding users")?;
    if plan.effects.is_empty() {
        return Err(nothing_new());
    }
    let text = added_text(&plan, &change);
    plan.commit(&text)?;
    if is_complete { Ok(()) } else { Err(Stop::quiet(1)) }
}

fn nothing_new() -> Stop {
    Stop::told(
        "Request didn't affect anything\nNothing added.\nMake sure the accounts requested here have been added to the \
         system/cluster. (sacctmgr add account...)",
    )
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

/// Accounts that do not exist are named, and the others are used. Whether all exist.
fn leave_out_unknown(directory: &Directory, change: &mut AddUsers) -> bool {
    // With `PrivateData`, the caller may not see which accounts there are.
    let is_hidden = !directory.accounts.contains_key(ROOT);
    let (known, unknown): (Vec<_>, Vec<_>) =
        change.accounts.drain(..).partition(|name| is_hidden || directory.accounts.contains_key(name));
    change.accounts = known;
    if unknown.contains(&change.default_account) {
        change.default_account.clear();
    }
    for name in &unknown {
        to_stderr(&format!(" This account '{name}' doesn't exist.\n        Contact your admin to add this account.\n"));
    }
    unknown.is_empty()
}

fn added_text(plan: &Plan<'_>, change: &AddUsers) -> String {
    let cluster = &plan.session.site.config.cluster_name;
    let (users, mut text) = (plan.names(Kind::User), String::new());
    if !users.is_empty() {
        text += &format!(" Adding User(s)\n{}", lines(&users));
        let level = change.admin_level.and_then(|level| AdminLevel::try_from(level).ok());
        let settings = [
            Some(&change.default_account).filter(|it| !it.is_empty()).map(|it| format!("  Default Account = {it}\n")),
            change.default_wckey.as_ref().map(|it| format!("  Default WCKey   = {it}\n")),
            level.map(|level| format!("  Admin Level     = {}\n", admin_level(level))),
        ];
        let settings: String = settings.into_iter().flatten().collect();
        if !settings.is_empty() {
            text += &format!(" Settings\n{settings}");
        }
    }
    let associations: String = plan.of(Kind::Association).map(|it| association::added(cluster, it)).collect();
    if !associations.is_empty() {
        text += &format!(" Associations =\n{associations}");
    }
    let wckey = |user: &str, key: &str| format!("  U = {user:<9.9} W = {key:<10.10} C = {cluster:<10.10}\n");
    let wckeys: String = plan.of(Kind::Wckey).map(|it| wckey(&it.user, &it.name)).collect();
    if !wckeys.is_empty() {
        text += &format!(" WCKeys =\n{wckeys}");
    }
    if !associations.is_empty() && change.settings.is_some() {
        text += " Non Default Settings\n";
        text += &settings::shown(&change.settings.clone().unwrap_or_default(), None);
    }
    text
}

/// `None`: no such level.
pub(super) fn level(text: &str) -> Option<AdminLevel> {
    let levels = [AdminLevel::None, AdminLevel::Operator, AdminLevel::Administrator];
    levels.into_iter().find(|level| is_short_for(text, admin_level(*level), 1))
}

pub(super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let (mut change, mut settings) = (ModifyUsers::default(), AssociationSettings::default());
    for word in &statement.settings {
        if word.is("adminlevel", 2) {
            change.admin_level = Some(level(word.value()).ok_or_else(|| Stop::told(" Nothing modified"))?.into());
        } else if word.is("defaultaccount", 8) {
            change.default_account = Some(word.value().to_lowercase());
        } else if word.is("defaultwckey", 8) {
            change.default_wckey = Some(word.value().to_lowercase());
        } else if word.is("newname", 1) {
            change.new_name = Some(word.value().to_lowercase());
        } else if word.is("rawusage", 7) {
            change.reset_usage = is_reset(word)?;
        } else if !settings::read(word, &mut settings)? {
            return Err(Stop::unknown_option(&word.text));
        }
    }
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    if change == ModifyUsers::default() {
        return Err(Stop::nothing_to_set());
    }
    let is_reset_only = change == ModifyUsers { reset_usage: true, ..ModifyUsers::default() };
    let conditions = Conditions::read(&statement.conditions, CONDITIONS, Key::Names)?;
    if change.reset_usage && !conditions.names_any(&[Key::Accounts]) {
        return Err(Stop::error("sacctmgr: error: An account must be specified"));
    }
    change.filter = Some(filter(session, &conditions, " Nothing modified")?);
    let plan = session.plan(vec![Change::ModifyUsers(change)], "")?;
    if plan.effects.is_empty() {
        return Err(Stop::told(" Nothing modified"));
    }
    if is_reset_only {
        return plan.commit_reset();
    }
    let text = association::modified_text(&plan, ("users", Kind::User), "user associations");
    plan.commit(&text)
}

pub(super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = Conditions::read(words, CONDITIONS, Key::Names)?;
    if !conditions.names_any(&[Key::Names, Key::Accounts, Key::Partitions, Key::Wckeys])
        && !conditions.names_any(&OF_USERS)
    {
        return Err(Stop::no_conditions());
    }
    let filter = filter(session, &conditions, " Nothing deleted")?;
    if conditions.names_any(&[Key::Wckeys]) {
        return delete_wckeys(session, filter.users, conditions.of(Key::Wckeys));
    }
    let is_whole = filter.accounts.is_empty() && filter.partitions.is_empty();
    let plan = session.plan(vec![Change::DeleteUsers(filter)], "")?;
    let mut users = plan.names(Kind::User);
    users.sort();
    if plan.effects.is_empty() {
        return Err(Stop::told(" Nothing deleted"));
    }
    if is_whole {
        return plan.commit(&format!(" Deleting users...\n{}", lines(&users)));
    }
    let cluster = &session.site.config.cluster_name;
    let associations: String = plan.of(Kind::Association).map(|it| association::deleted(cluster, it)).collect();
    let mut text = format!(" Deleting user associations...\n{associations}");
    if !users.is_empty() {
        text += &format!(" Deleting users (No Associations)...\n{}", lines(&users));
    }
    plan.commit(&text)
}

fn delete_wckeys(session: &Session, users: Vec<String>, wckeys: &[String]) -> Result<(), Stop> {
    let change = Change::DeleteWckeys(WorkloadKeys { users, wckeys: wckeys.to_vec() });
    let plan = session.plan(vec![change], "")?;
    let cluster = &session.site.config.cluster_name;
    let line = |user: &str, key: &str| format!("  C = {cluster:<10} W = {key:<20} U = {user:<9}\n");
    let deleted: String = plan.of(Kind::Wckey).map(|it| line(&it.user, &it.name)).collect();
    match deleted.is_empty() {
        true => Err(Stop::told(" Nothing deleted")),
        false => plan.commit(&format!(" Deleting user WCKeys...\n{deleted}")),
    }
}

/// What the cluster looks for. `none`: printed if no user matches.
fn filter(session: &Session, conditions: &Conditions, none: &str) -> Result<AssociationFilter, Stop> {
    if conditions.has(Key::Qos) {
        return Err(Stop::not_built("QOS= as a condition of a change"));
    }
    if !conditions.takes(Key::Clusters, &session.site.config.cluster_name) {
        return Err(Stop::told(none));
    }
    let mut users = conditions.of(Key::Names).to_vec();
    if conditions.names_any(&OF_USERS) {
        users = matching_users(&session.directory()?, conditions).iter().map(|row| row.name.clone()).collect();
        if users.is_empty() {
            return Err(Stop::told(none));
        }
    }
    let of = |key| conditions.of(key).to_vec();
    Ok(AssociationFilter { users, accounts: of(Key::Accounts), partitions: of(Key::Partitions) })
}
