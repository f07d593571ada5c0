//! Which records a list or a change is about, and what a list shows of them.

use std::collections::BTreeMap;

/// What a condition is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Key {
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

/// Values are in lower case, but for partitions, times and formats. As in Slurm, the empty text is a value like any other:
/// it matches the records in which that field is empty.
#[derive(Clone, Debug, Default)]
pub struct Conditions(BTreeMap<Key, Vec<String>>);

impl Conditions {
    pub fn add(&mut self, key: Key, values: Vec<String>) {
        self.0.entry(key).or_default().extend(values);
    }

    /// The last format counts.
    pub fn set_format(&mut self, format: &str) {
        self.0.insert(Key::Format, format.split(',').map(|name| name.trim().to_owned()).collect());
    }

    pub fn keys(&self) -> impl Iterator<Item = Key> {
        self.0.keys().copied()
    }

    pub fn has(&self, key: Key) -> bool {
        self.0.contains_key(&key)
    }

    /// Whether any of these was given with a value.
    pub fn names_any(&self, keys: &[Key]) -> bool {
        keys.iter().any(|key| !self.of(*key).is_empty())
    }

    pub fn of(&self, key: Key) -> &[String] {
        self.0.get(&key).map_or(&[], Vec::as_slice)
    }

    /// Whether a record with this value is meant. Without the condition, all are.
    pub fn takes(&self, key: Key, value: &str) -> bool {
        let values = self.of(key);
        values.is_empty() || values.iter().any(|it| it.eq_ignore_ascii_case(value))
    }
}
