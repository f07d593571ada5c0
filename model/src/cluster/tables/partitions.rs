//! Partitions: the configuration in force, with the changes of `scontrol`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::hostlist;
use muster_proto::durable::PartitionRow;

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::rows::Rows;
use crate::config::{InForce, NodeNames, Partition};

/// Partitions by name.
#[derive(Clone, Debug, Default)]
pub struct PartitionTable {
    /// Changes by `scontrol`.
    pub(super) changes: Rows<PartitionRow>,
    /// Derived: the configured partitions with these changes.
    merged: BTreeMap<String, Arc<Partition>>,
}

impl PartitionTable {
    /// One partition.
    pub fn get(&self, name: &str) -> Option<&Arc<Partition>> {
        self.merged.get(name)
    }

    /// By name.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Partition>> {
        self.merged.values()
    }

    /// The partition for jobs that name none.
    pub fn default(&self) -> Option<&Arc<Partition>> {
        self.iter().find(|partition| partition.default)
    }

    /// The changes by `scontrol` of one partition.
    pub(crate) fn change_of(&self, name: &str) -> Option<&PartitionRow> {
        self.changes.get(&name.to_owned())
    }

    /// The changes by `scontrol` of all partitions, by name.
    pub(crate) fn changes(&self) -> impl Iterator<Item = &PartitionRow> {
        self.changes.iter()
    }

    pub(crate) fn forget_change(&mut self, name: &str, changed: &mut ChangedRows) {
        self.changes.remove(&name.to_owned(), changed);
    }

    pub(crate) fn put_change(&mut self, row: PartitionRow, changed: &mut ChangedRows) {
        self.changes.put(row.name.clone(), row, changed);
    }

    /// Takes deleted nodes out of the stored lists, so that a later node of such a name is in none.
    pub(crate) fn forget_nodes(&mut self, gone: &BTreeSet<&str>, changed: &mut ChangedRows) {
        let shortened = |row: &PartitionRow| {
            let names = hostlist::parse(row.keys.get("nodes")?).ok()?;
            let left: Vec<&String> = names.iter().filter(|name| !gone.contains(name.as_str())).collect();
            let mut row = (left.len() < names.len()).then(|| row.clone())?;
            row.keys.insert("nodes".to_owned(), hostlist::fold(&left));
            Some(row)
        };
        for row in Vec::from_iter(self.changes.iter().filter_map(shortened)) {
            self.put_change(row, changed);
        }
    }

    /// `index_of`: the index of each configured node, by name.
    pub(crate) fn rebuild(&mut self, in_force: &InForce, index_of: &BTreeMap<String, u32>) {
        let names = NodeNames { indexes: index_of, sets: Some(&in_force.conf), skips_unknown: true };
        let partitions = in_force.partitions(names, self.changes.iter());
        self.merged = partitions.into_iter().map(|(name, partition)| (name, Arc::new(partition))).collect();
    }
}
