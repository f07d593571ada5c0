//! `add`, `modify` and `delete account`.

use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::accounting_effect::Kind;
use muster_proto::durable::{AddAccounts, AssociationFilter, AssociationSettings, ModifyAccounts};

use super::association;
use super::conditions::{Conditions, Key, Known};
use super::list::{is_association_meant, matching_accounts};
use super::session::{Session, Statement, is_reset, lines};
use super::settings;
use super::stop::Stop;
use super::word::Word;

pub(super) const CONDITIONS: &[Known] = &[
    (Key::Names, "names", 1),
    (Key::Names, "accounts", 2),
    (Key::Names, "acct", 4),
    (Key::Clusters, "clusters", 1),
    (Key::Descriptions, "descriptions", 1),
    (Key::Organizations, "organizations", 1),
    (Key::Parents, "parent", 2),
    (Key::DefaultQos, "defaultqos", 8),
    (Key::Qos, "qoslevel", 1),
    (Key::Users, "users", 1),
    (Key::Partitions, "partitions", 4),
];
const OF_ACCOUNTS: [Key; 6] =
    [Key::Names, Key::Descriptions, Key::Organizations, Key::Parents, Key::DefaultQos, Key::Qos];

pub(super) fn add(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let (mut change, mut settings) = (AddAccounts::default(), AssociationSettings::default());
    for word in words {
        if word.is_bare() || is_name(word) {
            change.names.extend(word.names());
        } else if word.is("clusters", 1) {
            session.check_clusters(&word.names())?;
        } else if word.is("parent", 2) {
            change.parent = word.value().to_lowercase();
        } else if is_description(word) {
            change.description = Some(word.value().to_lowercase());
        } else if word.is("organization", 1) {
            change.organization = Some(word.value().to_lowercase());
        } else if word.is("flags", 2) {
            return Err(Stop::not_built(&word.text));
        } else if !settings::read(word, &mut settings)? {
            return Err(Stop::unknown_option(&word.text));
        }
    }
    if change.names.is_empty() {
        return Err(Stop::error(" Need name of account to add."));
    }
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    let plan = session.plan(vec![Change::AddAccounts(change.clone())], "adding accounts")?;
    match plan.names(Kind::Account) {
        added if added.is_empty() => {
            let cluster = &session.site.config.cluster_name;
            let line = |name| format!(" Already existing account {name} on cluster {cluster}");
            Err(Stop::told(change.names.iter().map(line).collect::<Vec<_>>().join("\n")))
        }
        added => plan.commit(&added_text(&added, &change, &session.site.config.cluster_name)),
    }
}

fn is_name(word: &Word) -> bool {
    word.is("names", 1) || word.is("accounts", 2) || word.is("acct", 4)
}

fn is_description(word: &Word) -> bool {
    word.is("description", 1)
}

fn added_text(added: &[String], change: &AddAccounts, cluster: &str) -> String {
    let description = change.description.as_deref().unwrap_or("Account Name");
    let organization = change.organization.as_deref().unwrap_or("Parent/Account Name");
    let association = |name: &String| format!("  C = {cluster:<10} A = {name:<20}\n");
    let associations: String = added.iter().map(association).collect();
    let mut text = format!(
        " Adding Account(s)\n{} Settings\n  Description     = {description}\n  Organization    = {organization}\n \
         Associations =\n{associations}",
        lines(added),
    );
    let parent = Some(change.parent.as_str()).filter(|parent| !parent.is_empty());
    text += " Settings\n";
    text += &settings::shown(&change.settings.clone().unwrap_or_default(), parent);
    text
}

pub(super) fn modify(session: &Session, statement: &Statement) -> Result<(), Stop> {
    let (mut change, mut settings) = (ModifyAccounts::default(), AssociationSettings::default());
    for word in &statement.settings {
        if is_name(word) {
            return Err(Stop::error(" Can't modify the name of an account"));
        } else if word.is("clusters", 1) {
            return Err(Stop::error(" Can't modify the cluster of an account"));
        } else if word.is("parent", 2) {
            change.parent = Some(word.value().to_lowercase());
        } else if is_description(word) {
            change.description = Some(word.value().to_lowercase());
        } else if word.is("organization", 1) {
            change.organization = Some(word.value().to_lowercase());
        } else if word.is("rawusage", 7) {
            change.reset_usage = is_reset(word)?;
        } else if word.is("flags", 2) {
            return Err(Stop::not_built(&word.text));
        } else if !settings::read(word, &mut settings)? {
            return Err(Stop::unknown_option(&word.text));
        }
    }
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    if change == ModifyAccounts::default() {
        return Err(Stop::nothing_to_set());
    }
    let is_reset_only = change == ModifyAccounts { reset_usage: true, ..ModifyAccounts::default() };
    let conditions = Conditions::read(&statement.conditions, CONDITIONS, Key::Names)?;
    let accounts = named(session, &conditions, " Nothing modified")?;
    change.filter = Some(AssociationFilter { accounts, ..AssociationFilter::default() });
    let plan = session.plan(vec![Change::ModifyAccounts(change)], "")?;
    if plan.effects.is_empty() {
        return Err(Stop::told(" Nothing modified"));
    }
    if is_reset_only {
        return plan.commit_reset();
    }
    let text = association::modified_text(&plan, ("accounts", Kind::Account), "account associations");
    plan.commit(&text)
}

pub(super) fn delete(session: &Session, words: &[Word]) -> Result<(), Stop> {
    let conditions = Conditions::read(words, CONDITIONS, Key::Names)?;
    if !conditions.names_any(&OF_ACCOUNTS) {
        return Err(Stop::no_conditions());
    }
    let accounts = named(session, &conditions, " Nothing deleted")?;
    let filter = AssociationFilter { accounts: accounts.clone(), ..AssociationFilter::default() };
    let plan = session.plan(vec![Change::DeleteAccounts(filter)], "")?;
    // Slurm does not name the accounts below.
    let mut deleted = plan.names(Kind::Account);
    deleted.retain(|name| accounts.contains(name));
    deleted.sort();
    match deleted.is_empty() {
        true => Err(Stop::told(" Nothing deleted")),
        false => plan.commit(&format!(" Deleting accounts...\n{}", lines(&deleted))),
    }
}

/// The accounts that match. Without conditions none is named, which means all. `none`: printed if none matches.
fn named(session: &Session, conditions: &Conditions, none: &str) -> Result<Vec<String>, Stop> {
    if !conditions.names_any(&OF_ACCOUNTS[1..]) && !conditions.names_any(&[Key::Clusters, Key::Users, Key::Partitions])
    {
        return Ok(conditions.of(Key::Names).to_vec());
    }
    let directory = session.directory()?;
    let mut matching = matching_accounts(&directory, conditions);
    matching
        .retain(|row| directory.own(&row.name).is_some_and(|own| is_association_meant(&directory, own, conditions)));
    if matching.is_empty() { Err(Stop::told(none)) } else { Ok(matching.iter().map(|row| row.name.clone()).collect()) }
}
