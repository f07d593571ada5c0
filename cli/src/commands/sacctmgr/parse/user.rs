//! The words of `add`, `modify` and `delete user`.

use muster_fields::accounts::{Key, parse_level};
use muster_proto::durable::{AddUsers, AssociationSettings, ModifyUsers};

use super::super::stop::Stop;
use super::cluster;
use super::conditions::Known;
use super::limits::invalid;
use super::settings::{self, is_reset};
use super::word::Word;

pub(in super::super) const CONDITIONS: &[Known] = &[
    (Key::Names, "names", 1),
    (Key::Names, "users", 1),
    (Key::Accounts, "accounts", 2),
    (Key::Accounts, "acct", 4),
    (Key::AdminLevels, "adminlevel", 2),
    (Key::Clusters, "clusters", 1),
    (Key::DefaultAccounts, "defaultaccount", 8),
    (Key::DefaultWckeys, "defaultwckey", 8),
    (Key::Partitions, "partitions", 1),
    (Key::Parents, "parent", 4),
    (Key::DefaultQos, "defaultqos", 8),
    (Key::Wckeys, "wckeys", 1),
    (Key::Qos, "qoslevel", 1),
];

pub(in super::super) fn add(words: &[Word], own_cluster: &str) -> Result<AddUsers, Stop> {
    let (mut change, mut settings) = (AddUsers::default(), AssociationSettings::default());
    for word in words {
        if word.is_bare() || word.is("names", 1) || word.is("users", 1) {
            change.names.extend(word.names());
        } else if word.is("accounts", 2) || word.is("acct", 4) {
            change.accounts.extend(word.names());
        } else if word.is("adminlevel", 2) {
            change.admin_level = new_level(word)?;
        } else if word.is("clusters", 1) {
            cluster::check(&word.required_names()?, own_cluster)?;
        } else if word.is("defaultaccount", 8) {
            change.default_account = word.value().to_lowercase();
        } else if word.is("defaultwckey", 8) {
            change.default_wckey = Some(word.value().to_lowercase());
        } else if word.is("partitions", 4) {
            change.partitions.extend(word.exact_names());
        } else if word.is("wckeys", 1) {
            change.wckeys.extend(word.names());
        } else if !settings::read(word, &mut settings)? {
            return Err(word.unknown_option());
        }
    }
    if change.names.is_empty() {
        return Err(Stop::error(" Need name of user to add."));
    }
    if !change.default_account.is_empty() && !change.accounts.contains(&change.default_account) {
        change.accounts.push(change.default_account.clone());
    }
    add_default_wckey(&mut change);
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    Ok(change)
}

/// The `AdminLevel` of a user who is added. An empty value gives none.
pub(in super::super) fn new_level(word: &Word) -> Result<Option<i32>, Stop> {
    match parse_level(word.value()) {
        Some(level) => Ok(Some(level.into())),
        // Slurm lists a user without a level so.
        None if matches!(word.value(), "" | "Not Set") => Ok(None),
        None => Err(Stop::error(invalid("AdminLevel", word.value()))),
    }
}

/// As in Slurm, a user who is added with a default workload key also gets that key.
pub(in super::super) fn add_default_wckey(change: &mut AddUsers) {
    if let Some(key) = &change.default_wckey
        && !key.is_empty()
        && !change.wckeys.contains(key)
    {
        change.wckeys.push(key.clone());
    }
}

/// The words after `set`. The change has no filter yet.
pub(in super::super) fn modify(words: &[Word]) -> Result<ModifyUsers, Stop> {
    let (mut change, mut settings) = (ModifyUsers::default(), AssociationSettings::default());
    for word in words {
        if word.is("adminlevel", 2) {
            change.admin_level = Some(parse_level(word.value()).ok_or_else(|| Stop::told(" Nothing modified"))?.into());
        } else if word.is("defaultaccount", 8) {
            change.default_account = Some(word.value().to_lowercase());
        } else if word.is("defaultwckey", 8) {
            change.default_wckey = Some(word.value().to_lowercase());
        } else if word.is("newname", 1) {
            change.new_name = Some(word.value().to_lowercase());
        } else if word.is("rawusage", 7) {
            change.reset_usage = is_reset(word)?;
        } else if !settings::read(word, &mut settings)? {
            return Err(word.unknown_option());
        }
    }
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    if change == ModifyUsers::default() {
        return Err(Stop::nothing_to_set());
    }
    Ok(change)
}
