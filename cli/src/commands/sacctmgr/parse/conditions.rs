//! Which records a command is about: `list assoc account=physics tree`.

use std::collections::BTreeMap;

use muster_dialect::date;

use super::super::stop::Stop;
use super::word::Word;
use crate::connect::{now_ms, user_id, zone};

/// What a condition is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in super::super) enum Key {
    Names,
    Accounts,
    Users,
    Clusters,
    Partitions,
    Parents,
    Ids,
    Qos,
    DefaultQos,
    Descriptions,
    Organizations,
    AdminLevels,
    DefaultAccounts,
    DefaultWckeys,
    Wckeys,
    PreemptModes,
    Types,
    Nodes,
    States,
    Reasons,
    Actions,
    Actors,
    Flags,
    MinCpus,
    MaxCpus,
    Start,
    End,
    Federations,
    Versions,
    Servers,
    ServerTypes,
    Format,
    // Words without a value.
    WithAssociations,
    WithClusters,
    WithCoordinators,
    WithDeleted,
    WithSubAccounts,
    WithRawQos,
    WithFederation,
    WithoutParentInfo,
    WithoutParentLimits,
    WithoutLimits,
    Tree,
    OnlyDefaults,
    AllClusters,
    AllTime,
}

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

/// Values are in lower case, but for partitions, times and formats.
#[derive(Clone, Debug, Default)]
pub(in super::super) struct Conditions(BTreeMap<Key, Vec<String>>);

impl Conditions {
    /// `bare`: what words without a keyword are.
    pub(in super::super) fn read(words: &[Word], known: &[Known], bare: Key) -> Result<Self, Stop> {
        let mut conditions = Self::default();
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

    pub(in super::super) fn add(&mut self, key: Key, values: Vec<String>) {
        self.0.entry(key).or_default().extend(values);
    }

    /// The last format counts.
    fn set_format(&mut self, format: &str) {
        self.0.insert(Key::Format, format.split(',').map(|name| name.trim().to_owned()).collect());
    }

    pub(in super::super) fn has(&self, key: Key) -> bool {
        self.0.contains_key(&key)
    }

    /// Whether any of these was given with a value.
    pub(in super::super) fn names_any(&self, keys: &[Key]) -> bool {
        keys.iter().any(|key| !self.of(*key).is_empty())
    }

    pub(in super::super) fn of(&self, key: Key) -> &[String] {
        self.0.get(&key).map_or(&[], Vec::as_slice)
    }

    /// `Start=` or `End=`, ms.
    pub(in super::super) fn time_ms(&self, key: Key) -> Result<Option<u64>, Stop> {
        self.of(key).last().map(|text| time_ms(text, now_ms())).transpose()
    }

    /// The uids of `Users=`.
    pub(in super::super) fn uids(&self) -> Result<Vec<u32>, Stop> {
        let uid =
            |name: &String| user_id(name).map_err(|_| Stop::error(format!("sacctmgr: error: Invalid user id: {name}")));
        self.of(Key::Users).iter().map(uid).collect()
    }

    /// Whether a record with this value is meant. Without the condition, all are.
    pub(in super::super) fn takes(&self, key: Key, value: &str) -> bool {
        let values = self.of(key);
        values.is_empty() || values.iter().any(|it| it.eq_ignore_ascii_case(value))
    }
}

/// A time as seen at `now_ms`.
pub(in super::super) fn time_ms(text: &str, now_ms: u64) -> Result<u64, Stop> {
    let seconds = date::parse_past(text, (now_ms / 1_000).cast_signed(), &zone());
    let seconds = seconds.map_err(|_| Stop::error(format!("Invalid time specification (pos=0): {text}")))?;
    Ok(u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000))
}
