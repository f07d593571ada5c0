//! Which records a command is about: `list assoc account=physics tree`.

use muster_fields::accounts::{Conditions, Key, Selection, SelectionError};
use muster_fields::records::past_ms;

use super::super::stop::Stop;
use super::word::Word;
use crate::connect::{now_ms, user_id, zone};

/// A condition that an entity has: its name, and the least letters of it.
pub(in super::super) type Known = (Key, &'static str, usize);

pub(in super::super) const FLAGS: [Known; 14] = [
    (Key::AllClusters, "all_clusters", 5),
    (Key::AllTime, "all_time", 5),
    (Key::WithAssociations, "withassociations", 5),
    (Key::WithCoordinators, "withcoordinators", 5),
    (Key::WithClusters, "withclusters", 6),
    (Key::WithDeleted, "withdeleted", 5),
    (Key::WithFederation, "withfed", 5),
    (Key::WithRawQos, "withrawqoslevel", 5),
    (Key::WithSubAccounts, "withsubaccounts", 5),
    (Key::WithoutLimits, "wolimits", 3),
    (Key::WithoutParentInfo, "wopinfo", 4),
    (Key::WithoutParentLimits, "woplimits", 4),
    (Key::Tree, "tree", 4),
    (Key::OnlyDefaults, "onlydefaults", 4),
];

/// `bare`: what words without a keyword are.
pub(in super::super) fn read_conditions(words: &[Word], known: &[Known], bare: Key) -> Result<Conditions, Stop> {
    let mut conditions = Conditions::default();
    for word in words {
        let (key, mut values) = match (key_of(word, known), flag_of(word)) {
            (Some(Key::Format), _) => {
                conditions.set_format(word.value());
                continue;
            }
            (None, Some(flag)) => {
                conditions.add(flag, Vec::new());
                continue;
            }
            (Some(key @ (Key::Partitions | Key::Start | Key::End)), _) => (key, word.exact_names()),
            (Some(key), _) => (key, word.names()),
            (None, None) if word.is_bare() => (bare, word.names()),
            (None, None) => return Err(word.unknown_condition()),
        };
        // A list takes an empty bound for no bound. Any other empty value matches only an empty field.
        if values.is_empty() && !matches!(key, Key::Start | Key::End | Key::MinCpus | Key::MaxCpus) {
            values.push(String::new());
        }
        conditions.add(key, values);
    }
    Ok(conditions)
}

/// Reads the conditions of a change. Words without a keyword are names. See [`Selection::new`] for the lists of keys.
pub(in super::super) fn read_selection(
    words: &[Word],
    known: &[Known],
    tested: &[Key],
    may_be_empty: &[Key],
) -> Result<Selection, Stop> {
    let conditions = read_conditions(words, known, Key::Names)?;
    Selection::new(conditions, tested, may_be_empty).map_err(|error| {
        let (SelectionError::Empty(key) | SelectionError::Unused(key)) = error;
        let of_key = words.iter().filter(|word| key_of(word, known).or(flag_of(word)).unwrap_or(Key::Names) == key);
        let word = of_key.min_by_key(|word| word.names().len()).expect("each condition comes from a word");
        match error {
            SelectionError::Empty(_) => word.empty(),
            SelectionError::Unused(_) => word.unknown_condition(),
        }
    })
}

fn key_of(word: &Word, known: &[Known]) -> Option<Key> {
    let mut all = known.iter().chain([&(Key::Format, "format", 1)]);
    all.find(|(_, name, least)| word.is(name, *least)).map(|(key, ..)| *key)
}

fn flag_of(word: &Word) -> Option<Key> {
    FLAGS.iter().find(|(_, name, least)| word.is_flag(name, *least)).map(|(key, ..)| *key)
}

/// `Start=` or `End=`, ms.
pub(in super::super) fn given_ms(conditions: &Conditions, key: Key) -> Result<Option<u64>, Stop> {
    conditions.of(key).last().map(|text| time_ms(text, now_ms())).transpose()
}

/// The uids of `Users=`.
pub(in super::super) fn uids(conditions: &Conditions) -> Result<Vec<u32>, Stop> {
    let uid =
        |name: &String| user_id(name).map_err(|_| Stop::error(format!("sacctmgr: error: Invalid user id: {name}")));
    conditions.of(Key::Users).iter().map(uid).collect()
}

/// A time as seen at `now_ms`.
pub(in super::super) fn time_ms(text: &str, now_ms: u64) -> Result<u64, Stop> {
    past_ms(text, now_ms, &zone()).ok_or_else(|| Stop::error(format!("Invalid time specification (pos=0): {text}")))
}
