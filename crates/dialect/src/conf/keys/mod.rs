//! Tables of the keys in slurm.conf: name, kind of value, default, and whether this version uses them.
//!
//! When Muster begins to use a key, change its row to [`Support::Acted`] in the same commit, and take it out of
//! [`without_effect`].

mod global;
mod lines;
pub(super) mod without_effect;
pub(super) mod words;

use std::cmp::Ordering;

use super::parameters;
use super::value::Kind;

pub(super) use global::GLOBAL;
pub(super) use lines::{DOWN, FRONTEND, NODE, NODE_SET, PARTITION, POWER_ACTION};

/// Whether this version of Muster does what a key asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// This version uses the key. Of a list of options, it uses the words that have a row in [`parameters`].
    Acted,
    /// The value is a list of words, of which this version uses these. Any other word causes a note.
    ActedWords(&'static [&'static str]),
    /// The key is checked and shown, but has no effect. Setting it causes a note.
    Inert,
    /// As `Inert`, but the key would restrict who may run or what is allowed. Setting it causes a warning.
    InertGuard,
}

/// One row of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Key {
    /// As slurm.conf(5) spells it; compared without regard to case.
    pub name: &'static str,
    pub kind: Kind,
    /// The default, in the format of the file; empty: not set.
    pub default: &'static str,
    pub support: Support,
}

impl Key {
    /// The words that its value may have. Empty unless it is a list of words, or names plug-ins.
    pub fn known_words(&self) -> Vec<&'static str> {
        match self.kind {
            Kind::Options => options_of(self.name),
            Kind::Flags(known) | Kind::Words(known) | Kind::Plugin(_, known) | Kind::Plugins(_, known) => {
                known.to_vec()
            }
            _ => Vec::new(),
        }
    }

    /// Those of them that this version uses. `None`: `support` holds for the key as a whole.
    pub(super) fn acted_words(&self) -> Option<Vec<&'static str>> {
        match (self.support, self.kind) {
            (Support::ActedWords(words), _) => Some(words.to_vec()),
            (Support::Acted, Kind::Options) => Some(acted_options_of(self.name).collect()),
            _ => None,
        }
    }
}

/// The words of a list of options, with or without effect, in order.
pub(super) fn options_of(key: &str) -> Vec<&'static str> {
    let mut words: Vec<&str> = acted_options_of(key).chain(without_effect::words_of(key)).collect();
    words.sort_unstable();
    words
}

fn acted_options_of(key: &str) -> impl Iterator<Item = &'static str> {
    parameters::ALL.iter().filter(move |word| word.key == key).map(|word| word.name)
}

/// A key that this version uses.
const fn acted(name: &'static str, kind: Kind, default: &'static str) -> Key {
    Key { name, kind, default, support: Support::Acted }
}

/// A row of a list of words, some of which are acted on.
const fn acted_words(name: &'static str, kind: Kind, default: &'static str, words: &'static [&'static str]) -> Key {
    Key { name, kind, default, support: Support::ActedWords(words) }
}

/// A key that is accepted, but has no effect.
const fn inert(name: &'static str, kind: Kind, default: &'static str) -> Key {
    Key { name, kind, default, support: Support::Inert }
}

/// A key that is accepted without effect, although it would restrict access.
const fn inert_guard(name: &'static str, kind: Kind, default: &'static str) -> Key {
    Key { name, kind, default, support: Support::InertGuard }
}

/// The first keys of lines, with all keys that may be on such a line.
pub(super) const LINES: [(&str, &[Key]); 6] = [
    ("NodeName", NODE),
    ("PartitionName", PARTITION),
    ("NodeSet", NODE_SET),
    ("DownNodes", DOWN),
    ("FrontendName", FRONTEND),
    ("PowerAction", POWER_ACTION),
];

/// The row of `name` in a table.
pub(super) fn find(table: &'static [Key], name: &str) -> Option<&'static Key> {
    table.iter().find(|key| key.name.eq_ignore_ascii_case(name))
}

/// Whether `item`, which may be `word=value`, is one of `words`.
pub(super) fn has_word(words: &[&str], item: &str) -> bool {
    item.split('=').next().is_some_and(|word| words.iter().any(|known| known.eq_ignore_ascii_case(word)))
}

/// The row of a global key.
pub(super) fn global(name: &str) -> Option<&'static Key> {
    let at = GLOBAL.binary_search_by(|key| in_order(key.name, name)).ok()?;
    Some(&GLOBAL[at])
}

/// The order of the table: alphabetical, without regard to case.
fn in_order(a: &str, b: &str) -> Ordering {
    let of_a = a.bytes().map(|byte| byte.to_ascii_lowercase());
    of_a.cmp(b.bytes().map(|byte| byte.to_ascii_lowercase()))
}

/// Every global key with its kind, default and support, in alphabetical order.
pub fn global_keys() -> &'static [Key] {
    GLOBAL
}

/// A key of `PartitionName` lines as slurm.conf(5) spells it. An unknown one stays as it is.
pub fn partition_key(name: &str) -> &str {
    find(PARTITION, name).map_or(name, |key| key.name)
}

/// Whether the key may be used anywhere in slurm.conf.
pub(super) fn is_known(name: &str) -> bool {
    global(name).is_some()
        || LINES.iter().any(|(_, table)| find(table, name).is_some())
        || super::obsolete::find(name).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_name_each_key_once_and_their_defaults_parse() {
        for table in LINES.iter().map(|(_, table)| *table).chain([GLOBAL]) {
            for (index, key) in table.iter().enumerate() {
                let again = table[index + 1..].iter().any(|other| other.name.eq_ignore_ascii_case(key.name));
                assert!(!again, "{} stands twice", key.name);
                if !key.default.is_empty() {
                    let (value, remarks) = key.kind.parse(key.name, key.default);
                    assert!(value.is_some() && remarks.is_empty(), "default of {}", key.name);
                }
            }
        }
    }

    #[test]
    fn words_that_are_acted_on_are_words_of_their_keys() {
        for key in GLOBAL {
            let (known, acted) = (key.known_words(), key.acted_words().unwrap_or_default());
            assert!(acted.iter().all(|word| known.contains(word)), "{}", key.name);
        }
    }

    #[test]
    fn global_keys_stand_in_order_and_are_found_in_any_case() {
        assert!(GLOBAL.is_sorted_by(|a, b| in_order(a.name, b.name) == Ordering::Less));
        for key in GLOBAL {
            assert_eq!(global(&key.name.to_ascii_uppercase()), Some(key));
        }
        assert_eq!(global("NoSuchKey"), None);
    }

    #[test]
    fn a_key_is_either_known_or_obsolete() {
        for key in GLOBAL {
            assert!(super::super::obsolete::find(key.name).is_none(), "{}", key.name);
        }
    }
}
