//! What follows `set` for accounts, users and the cluster: shares, limits and QOS.

use muster_proto::durable::{AssociationSettings, NameChanges};

use super::super::stop::Stop;
use super::limits::{ASSOCIATION_LIMITS, invalid};
use super::word::{Sign, Word};

/// The number that Slurm writes for `parent`.
pub(in super::super) const SHARES_OF_PARENT: &str = "2147483647";

/// Takes a word over. `false`: it is no setting of an association.
///
/// # Errors
/// The value is wrong.
pub(in super::super) fn read(word: &Word, settings: &mut AssociationSettings) -> Result<bool, Stop> {
    if word.is("fairshare", 1) || word.is("shares", 1) {
        settings.shares = Some(fair_share(word)?);
    } else if word.is("priority", 2) {
        settings.priority = Some(number(word, "Priority")?);
    } else if word.is("comment", 3) {
        settings.comment = Some(word.value().to_owned());
    } else if word.is_list("qoslevel", 1) {
        settings.qos = Some(name_changes(word, settings.qos.take())?);
    } else if word.is("defaultqos", 8) {
        if word.value().is_empty() {
            return Err(Stop::error("You gave a bad default qos ''.  Use 'list qos' to get complete list."));
        }
        settings.default_qos = Some(if word.value() == "-1" { String::new() } else { word.value().to_lowercase() });
    } else if let Some(option) = ASSOCIATION_LIMITS.iter().find(|option| option.is_meant(word)) {
        settings.limits.extend(option.read(word).map_err(|why| with_hint(&why, word))?);
    } else {
        return Ok(false);
    }
    Ok(true)
}

/// `parent`, or a number; -1: the default.
fn fair_share(word: &Word) -> Result<u32, Stop> {
    match word.value() {
        "-1" => Ok(1),
        SHARES_OF_PARENT => Ok(u32::MAX),
        parent if parent.eq_ignore_ascii_case("parent") => Ok(u32::MAX),
        _ => number(word, "FairShare"),
    }
}

/// A number; an empty value and -1 are 0.
pub(in super::super) fn number(word: &Word, title: &str) -> Result<u32, Stop> {
    match word.value() {
        "" | "-1" => Ok(0),
        text => text.parse().map_err(|_| with_hint(&invalid(title, text), word)),
    }
}

/// `=a,b` replaces, `+=` and `-=` add and remove, as do the signs in `=+a,-b`. `=` alone clears the list.
/// `earlier` has what other words of the command have said about the same list.
pub(in super::super) fn name_changes(word: &Word, earlier: Option<NameChanges>) -> Result<NameChanges, Stop> {
    if word.sign == Sign::Replace && word.names().is_empty() {
        return Ok(NameChanges { replace: true, ..NameChanges::default() });
    }
    let mut changes = earlier.unwrap_or_default();
    for name in word.required_names()? {
        let (sign, name) = match (name.strip_prefix('+'), name.strip_prefix('-')) {
            (Some(name), _) => (Sign::Add, name),
            (_, Some(name)) => (Sign::Remove, name),
            _ => (word.sign, &name[..]),
        };
        let list = if sign == Sign::Remove { &mut changes.remove } else { &mut changes.add };
        list.push(name.to_owned());
        changes.replace |= sign == Sign::Replace;
    }
    Ok(changes)
}

/// Slurm takes a wrong value for an unknown option.
fn with_hint(why: &str, word: &Word) -> Stop {
    Stop::error(format!("{why}\n Unknown option: {}\n Use keyword 'where' to modify condition", word.text))
}

/// `RawUsage` can only be set to 0.
pub(in super::super) fn is_reset(word: &Word) -> Result<bool, Stop> {
    match word.value() {
        "0" => Ok(true),
        _ => Err(Stop::error("sacctmgr: error: Raw usage can only be set to 0 (zero)")),
    }
}
