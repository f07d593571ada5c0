//! Which records a command is about: `list assoc account=physics tree`.

use muster_fields::accounts::{Conditions, Key};
use muster_fields::records::past_ms;

use super::super::stop::Stop;
use super::word::Word;
use crate::connect::{now_ms, user_id, zone};

/// A condition that an entity has: its name, and the least letters of it.
pub(in super::super) type Known = (Key, &'static str, usize);

const FLAGS: [Known; 14] = [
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
        let key = known.iter().chain([&(Key::Format, "format", 1)]).find(|(_, name, least)| word.is(name, *least));
        let flag = FLAGS.iter().find(|(_, name, least)| word.is_flag(name, *least));
        match (key, flag) {
            (Some((Key::Format, ..)), _) => conditions.set_format(word.value()),
            (Some((key @ (Key::Partitions | Key::Start | Key::End), ..)), _) => {
                conditions.add(*key, word.exact_names())
            }
            (Some((key, ..)), _) => conditions.add(*key, word.names()),
            (None, Some((flag, ..))) => conditions.add(*flag, Vec::new()),
            (None, None) if word.is_bare() => conditions.add(bare, word.names()),
            (None, None) => return Err(Stop::unknown_condition(&word.text)),
        }
    }
    Ok(conditions)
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
