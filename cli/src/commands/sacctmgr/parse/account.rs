//! The words of `add`, `modify` and `delete account`.

use muster_fields::accounts::Key;
use muster_proto::durable::{AddAccounts, AssociationSettings, ModifyAccounts};

use super::super::stop::Stop;
use super::cluster;
use super::conditions::Known;
use super::settings::{self, is_reset};
use super::word::Word;

pub(in super::super) const CONDITIONS: &[Known] = &[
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

pub(in super::super) fn add(words: &[Word], own_cluster: &str) -> Result<AddAccounts, Stop> {
    let (mut change, mut settings) = (AddAccounts::default(), AssociationSettings::default());
    for word in words {
        if word.is_bare() || is_name(word) {
            change.names.extend(word.names());
        } else if word.is("clusters", 1) {
            cluster::check(&word.required_names()?, own_cluster)?;
        } else if word.is("parent", 2) {
            change.parent = word.required_names()?.join(",");
        } else if is_description(word) {
            change.description = Some(word.value().to_lowercase());
        } else if word.is("organization", 1) {
            change.organization = Some(word.value().to_lowercase());
        } else if word.is("flags", 2) {
            return Err(Stop::not_built(&word.text));
        } else if !settings::read(word, &mut settings)? {
            return Err(word.unknown_option());
        }
    }
    if change.names.is_empty() {
        return Err(Stop::error(" Need name of account to add."));
    }
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    Ok(change)
}

/// The words after `set`. The change has no filter yet.
pub(in super::super) fn modify(words: &[Word]) -> Result<ModifyAccounts, Stop> {
    let (mut change, mut settings) = (ModifyAccounts::default(), AssociationSettings::default());
    for word in words {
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
            return Err(word.unknown_option());
        }
    }
    change.settings = Some(settings).filter(|settings| *settings != AssociationSettings::default());
    if change == ModifyAccounts::default() {
        return Err(Stop::nothing_to_set());
    }
    Ok(change)
}

fn is_name(word: &Word) -> bool {
    word.is("names", 1) || word.is("accounts", 2) || word.is("acct", 4)
}

fn is_description(word: &Word) -> bool {
    word.is("description", 1)
}
