//! Jobs that gain no age yet because of a limit, in the order in which they became eligible. Derived, never stored.

use std::collections::{BTreeMap, BTreeSet};

use crate::accounting::Owner;

/// When the job became eligible (ms), and its sluid.
type Turn = (u64, u64);

/// By owner, because the same limits hold for all jobs of one.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct AgeQueue(BTreeMap<Owner, BTreeSet<Turn>>);

impl AgeQueue {
    pub(crate) fn add(&mut self, owner: &Owner, turn: Turn) {
        self.0.entry(owner.clone()).or_default().insert(turn);
    }

    pub(crate) fn remove(&mut self, owner: &Owner, turn: Turn) {
        if self.0.get_mut(owner).is_some_and(|turns| turns.remove(&turn) && turns.is_empty()) {
            self.0.remove(owner);
        }
    }

    /// The first job of one owner.
    pub(crate) fn first_of(&self, owner: &Owner) -> Option<Turn> {
        self.0.get(owner)?.first().copied()
    }

    /// The first job of each owner.
    pub(crate) fn heads(&self) -> BTreeSet<Turn> {
        self.0.values().filter_map(|turns| turns.first().copied()).collect()
    }
}
