//! The words of `add`, `modify`, `delete` and `list resource`.

use muster_fields::accounts::{Conditions, Key};
use muster_proto::durable::{ChangeResources, ResourceRow};

use super::super::stop::Stop;
use super::conditions::{Known, read_conditions};
use super::word::{Sign, Word, is_short_for};

const CONDITIONS: &[Known] = &[
    (Key::Names, "names", 1),
    (Key::Clusters, "clusters", 1),
    (Key::Descriptions, "descriptions", 1),
    (Key::Ids, "ids", 1),
    (Key::Servers, "server", 2),
    (Key::ServerTypes, "servertype", 7),
];

pub(in super::super) fn conditions(words: &[Word]) -> Result<Conditions, Stop> {
    read_conditions(words, CONDITIONS, Key::Names)
}

/// Whether the conditions mean this license. `cluster`: the name of this one.
pub(in super::super) fn is_meant(row: &ResourceRow, conditions: &Conditions, cluster: &str) -> bool {
    conditions.takes(Key::Names, &row.name)
        && conditions.takes(Key::Servers, &row.server)
        && conditions.takes(Key::ServerTypes, &row.server_type)
        && conditions.takes(Key::Descriptions, &row.description)
        && conditions.takes(Key::Ids, &row.id.to_string())
        && conditions.takes(Key::Clusters, if row.allowed.is_some() { cluster } else { "" })
}

/// Takes a setting over. Returns whether the word is one.
pub(in super::super) fn set(word: &Word, change: &mut ChangeResources) -> Result<bool, Stop> {
    let value = word.value();
    let number = |what: &str| {
        value.parse().map(Some).map_err(|_| Stop::error(format!("sacctmgr: error: Invalid value for {what} ({value})")))
    };
    if word.is("count", 3) {
        change.count = number("count")?;
    } else if word.is("allowed", 1) || word.is("percentallowed", 1) {
        change.allowed = number("Allowed")?;
    } else if word.is("lastconsumed", 1) {
        change.last_consumed = number("lastconsumed")?;
    } else if word.is("description", 1) {
        change.description = Some(value.to_lowercase());
    } else if word.is("servertype", 7) || word.is("manager", 1) {
        change.server_type = Some(value.to_lowercase());
    } else if word.is("flags", 2) && (value == "-1" || is_short_for(value, "absolute", 1)) {
        change.absolute = Some(value != "-1" && word.sign != Sign::Remove);
    } else if word.is("flags", 2) {
        return Err(Stop::error(format!(
            " Unknown Server Resource flag used in:\n  '{value}'\n Valid flags are\n  'Absolute'"
        )));
    } else if word.is("type", 1) && !is_short_for(value, "license", 1) {
        return Err(Stop::error(format!(" Unknown resource type: '{value}'\n Valid resource type is License.")));
    } else {
        return Ok(word.is("type", 1));
    }
    Ok(true)
}
