//! The words of `add`, `modify`, `delete` and `list resource`.

use muster_fields::accounts::Key;
use muster_proto::durable::ChangeResources;

use super::super::stop::Stop;
use super::conditions::Known;
use super::word::{Sign, Word, is_short_for};

pub(in super::super) const CONDITIONS: &[Known] = &[
    (Key::Names, "names", 1),
    (Key::Clusters, "clusters", 1),
    (Key::Descriptions, "descriptions", 1),
    (Key::Ids, "ids", 1),
    (Key::Servers, "server", 2),
    (Key::ServerTypes, "servertype", 7),
];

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
    } else if word.is("flags", 2) && value == "-1" {
        change.absolute = Some(false);
    } else if word.is_list("flags", 2) && is_short_for(value, "absolute", 1) {
        change.absolute = Some(word.sign != Sign::Remove);
    } else if word.is_list("flags", 2) {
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
