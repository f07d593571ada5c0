//! The values of one line, or of all global lines, read against a table of keys.

use std::collections::BTreeMap;

use super::auth::AUTH_SLURM;
use super::diagnostics::{Findings, Place};
use super::extensions::plugin_names;
use super::keys::{self, Key, Support};
use super::later;
use super::lexer::Pair;
use super::obsolete;
use super::spelling;
use super::unsupported;
use super::value::{Kind, Remark, Value};
use crate::time::TimeLimit;

/// Understood values by the name of their key, each with its place.
#[derive(Clone, Debug, Default)]
pub(super) struct Fields {
    values: BTreeMap<&'static str, (Value, Place)>,
    /// Where each key stood first, its value good or not.
    given: BTreeMap<&'static str, Place>,
}

impl Fields {
    /// Reads the pairs of one line; `line` names its kind in messages ("NodeName").
    pub(super) fn read(line: &str, pairs: &[Pair], table: &'static [Key], findings: &mut Findings) -> Fields {
        let mut fields = Fields::default();
        for pair in pairs {
            match keys::find(table, &pair.key) {
                Some(key) => {
                    if let Some(instead) = obsolete::line_key(key.name) {
                        findings.warn(pair.key_at, format!("{} is obsolete: {instead}", key.name));
                    }
                    fields.accept(key, pair, findings);
                }
                None => report_unknown(line, pair, table, findings),
            }
        }
        fields
    }

    /// Reads one pair whose row is known. Of a key that does not repeat, the last value counts, as in Slurm.
    pub(super) fn accept(&mut self, key: &'static Key, pair: &Pair, findings: &mut Findings) {
        let first = *self.given.entry(key.name).or_insert(pair.key_at);
        if first != pair.key_at && !key.kind.repeats() {
            let warning = self.repetition_warning(key, pair, &findings.written(first));
            findings.warn(pair.key_at, warning);
        }
        if pair.value.is_empty() && !takes_empty(key) {
            return findings.error(pair.value_at, format!("{} has no value", key.name));
        }
        let known_words = later::take_words(pair, findings);
        if known_words.as_deref() == Some("") {
            return;
        }
        let (value, remarks) = key.kind.parse(key.name, known_words.as_deref().unwrap_or(&pair.value));
        for remark in remarks {
            match remark {
                // Sites have their own plug-ins, and those of older versions.
                Remark::Error(why)
                    if (key.support == Support::Inert
                        || ["AcctGatherEnergyType", "BurstBufferType", "JobCompType", "SwitchType"]
                            .contains(&key.name))
                        && matches!(key.kind, Kind::Plugin(..) | Kind::Plugins(..)) =>
                {
                    findings.unsupported(pair.value_at, why)
                }
                Remark::Error(why) => findings.error(pair.value_at, why),
                Remark::Warning(why) => findings.ignored(pair.value_at, why),
            }
        }
        let Some(value) = value else { return };
        // Otherwise a later line would turn the site's key off unnoticed.
        if key.name == "AuthType" && self.text(key.name) == Some(AUTH_SLURM) && self.get(key.name) != Some(&value) {
            findings.error(pair.value_at, format!("an earlier line has AuthType={AUTH_SLURM}: remove one of them"));
        }
        note_if_inert(key, &value, pair.key_at, findings);
        unsupported::report(key.name, &value, pair.value_at, findings);
        self.keep(key, value, pair.value_at);
    }

    /// The warning about a key that was already given at `first`. It names the options of a list that `pair` drops.
    fn repetition_warning(&self, key: &Key, pair: &Pair, first: &str) -> String {
        let warning = format!("{} is also given at {first}: the last value is used", key.name);
        let (later, _) = key.kind.parse(key.name, &pair.value);
        let (Some(earlier), Some(later)) = (self.get(key.name), later) else { return warning };
        let lost = earlier.options_missing_in(&later);
        if lost.is_empty() {
            return warning;
        }
        format!("{warning}, and this one drops {}. Join the lists with a comma to keep both", lost.join(", "))
    }

    /// Stores a value. For a key that repeats, adds it to the earlier ones.
    fn keep(&mut self, key: &'static Key, value: Value, at: Place) {
        match (self.values.get_mut(key.name), value) {
            (Some((Value::List(before), _)), Value::List(more)) if key.kind.repeats() => before.extend(more),
            (_, value) => {
                self.values.insert(key.name, (value, at));
            }
        }
    }

    /// Fills what is absent from `defaults`.
    pub(super) fn over(mut self, defaults: &Fields) -> Fields {
        for (name, value) in &defaults.values {
            self.values.entry(name).or_insert_with(|| value.clone());
        }
        self
    }

    /// Adds the values of `newer`, which replace existing ones.
    pub(super) fn update(&mut self, newer: Fields) {
        self.values.extend(newer.values);
    }

    /// Replaces a value by what it implies; its place stays.
    pub(super) fn set(&mut self, name: &'static str, value: Value) {
        let at = self.place(name);
        self.values.insert(name, (value, at));
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    pub(super) fn place(&self, name: &str) -> Place {
        self.values.get(name).map(|(_, place)| *place).unwrap_or_default()
    }

    pub(super) fn get(&self, name: &str) -> Option<&Value> {
        self.values.get(name).map(|(value, _)| value)
    }

    pub(super) fn text(&self, name: &str) -> Option<&str> {
        match self.get(name) {
            Some(Value::Text(text)) => Some(text),
            _ => None,
        }
    }

    pub(super) fn list(&self, name: &str) -> Option<Vec<String>> {
        match self.get(name) {
            Some(Value::List(list)) => Some(list.clone()),
            _ => None,
        }
    }

    pub(super) fn boolean(&self, name: &str) -> Option<bool> {
        match self.get(name) {
            Some(Value::Bool(value)) => Some(*value),
            _ => None,
        }
    }

    /// A number for which "unlimited" makes no sense and counts as not set.
    pub(super) fn number(&self, name: &str) -> Option<u64> {
        match self.get(name) {
            Some(Value::Number(number)) => Some(*number),
            _ => None,
        }
    }

    pub(super) fn number_u32(&self, name: &str) -> Option<u32> {
        self.number(name).and_then(|number| u32::try_from(number).ok())
    }

    pub(super) fn span(&self, name: &str) -> Option<TimeLimit> {
        match self.get(name) {
            Some(Value::Span(limit)) => Some(*limit),
            _ => None,
        }
    }

    /// The values without their places.
    pub(super) fn values(&self) -> BTreeMap<&'static str, Value> {
        self.values.iter().map(|(name, (value, _))| (*name, value.clone())).collect()
    }
}

/// `Nodes=` may be empty, for a partition without nodes. All other keys need a value.
fn takes_empty(key: &Key) -> bool {
    matches!(key.name, "Nodes" | "Reason")
}

fn note_if_inert(key: &Key, value: &Value, at: Place, findings: &mut Findings) {
    let default = (!key.default.is_empty()).then(|| key.kind.parse(key.name, key.default).0).flatten();
    let harmless = default.as_ref() == Some(value) || is_none_plugin(value);
    match key.support {
        Support::Inert if !harmless => {
            findings.not_acted_on(at, key.name, Vec::new());
        }
        Support::InertGuard if !harmless => {
            findings.not_enforced(at, key.name, Vec::new());
        }
        Support::Acted | Support::ActedWords(_) => note_inert_words(key, value, at, findings),
        Support::Inert | Support::InertGuard => {}
    }
}

/// One note for all words of a list that have no effect.
fn note_inert_words(key: &Key, value: &Value, at: Place, findings: &mut Findings) {
    let Some(acted) = key.acted_words() else { return };
    let words = match (key.kind, value) {
        (Kind::Flags(_) | Kind::Options, Value::List(words)) => words.clone(),
        (Kind::Plugin(..) | Kind::Plugins(..), _) if !is_none_plugin(value) => plugin_names(value),
        _ => return,
    };
    let known = key.known_words();
    // An unknown word has a warning already.
    let is_inert = |word: &String| keys::has_word(&known, word) && !keys::has_word(&acted, word);
    let inert: Vec<String> = words.into_iter().filter(is_inert).collect();
    if !inert.is_empty() {
        findings.not_acted_on(at, key.name, inert);
    }
}

/// `family/none` is the same as not set.
fn is_none_plugin(value: &Value) -> bool {
    match value {
        Value::Text(text) => text.ends_with("/none"),
        Value::List(list) => list.iter().all(|item| item == "none" || item.ends_with("/none")),
        _ => false,
    }
}

/// Slurm's message for an unknown key.
const UNKNOWN: &str = "Parsing error at unrecognized key";

fn report_unknown(line: &str, pair: &Pair, table: &'static [Key], findings: &mut Findings) {
    if later::report_key(pair, findings) {
        return;
    }
    if findings.is_full() {
        return findings.error(pair.key_at, UNKNOWN);
    }
    let known = table.iter().map(|key| key.name);
    let hint = spelling::hint(&pair.key, known);
    let elsewhere = if hint.is_empty() && keys::is_known(&pair.key) {
        format!("; {} stands on a line of its own", pair.key)
    } else {
        String::new()
    };
    findings.error(pair.key_at, format!("{UNKNOWN}: {}, on a {line} line{hint}{elsewhere}", pair.key));
}

/// Reports an unknown key.
pub(super) fn report_unknown_global(pair: &Pair, findings: &mut Findings) {
    if later::report_key(pair, findings) {
        return;
    }
    if findings.is_full() {
        return findings.error(pair.key_at, UNKNOWN);
    }
    let lines = keys::LINES.iter().map(|(name, _)| *name);
    let hint = spelling::hint(&pair.key, keys::GLOBAL.iter().map(|key| key.name).chain(lines));
    let only_on: Vec<&str> =
        keys::LINES.iter().filter(|(_, table)| keys::find(table, &pair.key).is_some()).map(|(name, _)| *name).collect();
    let elsewhere =
        if only_on.is_empty() { String::new() } else { format!("; it belongs on a {} line", only_on.join(" or ")) };
    findings.error(pair.key_at, format!("{UNKNOWN}: {}{elsewhere}{hint}", pair.key));
}

/// Warns about an obsolete key, and explains its replacement.
pub(super) fn report_obsolete(row: &obsolete::Obsolete, pair: &Pair, findings: &mut Findings) {
    let message = format!("{} is obsolete: {}", row.name, row.instead);
    if row.fate == obsolete::Fate::Ignored {
        findings.ignored(pair.key_at, message)
    } else {
        findings.warn(pair.key_at, message)
    }
}
