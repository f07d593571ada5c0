//! The nodes that get no job of a user for a while, because they have failed a launch.
//!
//! The user's jobs exclude them, as with `--exclude`. The queue groups jobs by their request, so they enter it again after each change.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::cluster::Node;
use crate::inventory::Inventory;

/// By uid and index of the node: the end of the pause, ms.
#[derive(Clone, Debug, Default)]
pub(super) struct PausedNodes(BTreeMap<(u32, u32), u64>);

impl PausedNodes {
    /// The pauses at `now_ms`, after these nodes have `changed`.
    pub(super) fn followed(&self, changed: &BTreeMap<u32, Arc<Node>>, now_ms: u64) -> Self {
        let mut all = self.0.clone();
        all.retain(|(_, index), _| !changed.contains_key(index));
        for (index, node) in changed {
            all.extend(node.launch_pauses().iter().map(|pause| ((pause.uid, *index), pause.until_ms)));
        }
        all.retain(|_, until_ms| now_ms < *until_ms);
        Self(all)
    }

    /// The users who have other nodes in `newer`.
    pub(super) fn changed_users(&self, newer: &Self) -> BTreeSet<u32> {
        let keys = self.0.keys().chain(newer.0.keys());
        let mut users = BTreeSet::new();
        users.extend(keys.filter(|key| self.0.contains_key(key) != newer.0.contains_key(key)).map(|(uid, _)| uid));
        users
    }

    pub(super) fn has_one_ended(&self, now_ms: u64) -> bool {
        self.0.values().any(|until_ms| *until_ms <= now_ms)
    }

    pub(super) fn positions(&self, uid: u32, inventory: &Inventory) -> Vec<u32> {
        let indexes = self.0.range((uid, 0)..=(uid, u32::MAX)).map(|((_, index), _)| *index);
        indexes.filter_map(|index| inventory.position_of(index)).collect()
    }
}
