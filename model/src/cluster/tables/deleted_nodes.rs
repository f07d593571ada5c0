//! What the next node of a name needs to know of a deleted transient one. No loop over the nodes sees these rows.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::NodeRow;

/// Deleted dynamic nodes that are remembered, so that a late registration does not create them again. Those that have
/// joined with several keys do not count, and stay: the newest keeps the older certificates of its name revoked.
pub(crate) const DELETED_NODES_MAX: usize = 4_096;

/// At most one row for each name, and none for a name that a node has.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct DeletedNodes {
    pub(super) rows: BTreeMap<u32, Box<NodeRow>>,
    names: BTreeMap<String, u32>,
    /// The time of deletion and the index of each row that may be forgotten.
    expiring: BTreeSet<(u64, u32)>,
}

impl DeletedNodes {
    pub(crate) fn by_name(&self, name: &str) -> Option<&NodeRow> {
        self.rows.get(self.names.get(name)?).map(|row| &**row)
    }

    pub(super) fn insert(&mut self, row: NodeRow) {
        self.names.insert(row.name.clone(), row.node);
        self.expiring.extend((!row.has_revoked_keys).then_some((row.deleted_ms, row.node)));
        self.rows.insert(row.node, Box::new(row));
    }

    pub(super) fn remove(&mut self, index: u32) {
        if let Some(row) = self.rows.remove(&index) {
            self.names.remove(&row.name);
            self.expiring.remove(&(row.deleted_ms, index));
        }
    }

    /// The index of the oldest row, if there are too many.
    pub(super) fn surplus(&self) -> Option<u32> {
        self.expiring.first().filter(|_| self.expiring.len() > DELETED_NODES_MAX).map(|(_, index)| *index)
    }
}
