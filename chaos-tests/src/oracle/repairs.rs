//! What was done to the stores of controllers, and what the controllers did about it.

use std::collections::BTreeSet;

/// Replicas are named by their id.
#[derive(Debug, Default)]
pub struct RepairsSeen {
    /// The replicas whose store has had a wrong checksum, or has lost entries.
    pub damaged: BTreeSet<u64>,
    /// In the order of their commits.
    pub removals: Vec<Removal>,
    /// Stores that were set aside.
    pub set_aside: Vec<SetAside>,
    /// The controllers that deleted their old store before the new one had a vote.
    pub deleted_early: Vec<String>,
}

/// A removal for a repair, as a replica had applied it.
#[derive(Clone, Debug, Default)]
pub struct Removal {
    /// Its replica.
    pub replica: u64,
    /// The number of configured controllers.
    pub controllers: usize,
    /// Whether the new store of each earlier repair had a vote.
    pub were_earlier_complete: bool,
    /// Whether another controller could read all its rows.
    pub had_intact_copy: bool,
    /// Whether its disk had room for a second store.
    pub had_room: bool,
}

/// A store that its controller has replaced.
#[derive(Clone, Debug, Default)]
pub struct SetAside {
    /// Its replica.
    pub replica: u64,
    /// Whether its removal for a repair was committed by then.
    pub was_removed: bool,
}
