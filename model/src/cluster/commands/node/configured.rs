//! The nodes follow the lines that describe them.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::conf::ConfiguredState;
use muster_proto::durable::{NodeBase, NodeRow};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;
use crate::config::{InForce, NodeLine};
use crate::resources::NodeFree;

impl Cluster {
    /// Makes nodes, partitions and reservations follow `in_force`.
    pub(crate) fn take_nodes_of(&mut self, in_force: InForce) {
        if self.config().is_none_or(|old| old.version != in_force.version) {
            self.forget_priorities();
        }
        self.in_force = Some(Arc::new(in_force));
        self.make_configured_nodes();
        self.give_nodes_their_lines();
        self.rebuild_partitions();
        self.check_devices();
        self.follow_nodes();
    }

    /// What follows from another set of nodes, once the partitions have it.
    pub(super) fn follow_nodes(&mut self) {
        self.follow_feature_helpers(false);
        self.power_off_new_cloud_nodes();
        self.follow_partitions();
        self.record_cluster_event();
    }

    /// Creates rows for new nodes, in the order of the files. Marks nodes that have left the
    /// configuration or returned to it.
    fn make_configured_nodes(&mut self) {
        let in_order: Vec<NodeLine> = self.in_force.iter().flat_map(|in_force| in_force.node_lines()).collect();
        self.insert_new_nodes(in_order);
        let lines = self.node_lines();
        let removed = |name: &str| !lines.contains_key(name);
        let changed = self.nodes.iter().filter(|node| !node.is_deleted() && node.row.removed != removed(node.name()));
        let changed: Vec<u32> = changed.map(|node| node.index()).collect();
        for index in changed {
            self.edit_node(index, |row| row.removed = !row.removed);
        }
    }

    /// Creates a row for each of these nodes that has none.
    pub(super) fn insert_new_nodes(&mut self, in_order: Vec<NodeLine>) {
        // The key of a name's last node keeps its older certificates revoked.
        let deleted = self.nodes.iter().filter(|node| node.is_deleted() && !node.row.key.is_empty());
        let mut keys: BTreeMap<_, _> = deleted.map(|node| (node.row.name.clone(), node.row.key.clone())).collect();
        for line in in_order {
            if self.nodes.by_name(&line.name).is_some() {
                continue;
            }
            let index = self.meta.next_node;
            self.meta.next_node += 1;
            let row = NodeRow { key: keys.remove(&line.name).unwrap_or_default(), ..self.first_row(index, &line) };
            self.insert_node(Node { row, line, free: NodeFree::default(), allocations: BTreeMap::new() });
        }
    }

    fn first_row(&self, index: u32, line: &NodeLine) -> NodeRow {
        let state = line.state.unwrap_or(ConfiguredState::Unknown);
        let base = match state {
            ConfiguredState::Down => NodeBase::Down,
            ConfiguredState::Future => NodeBase::Future,
            ConfiguredState::Unknown | ConfiguredState::Cloud | ConfiguredState::Drain | ConfiguredState::Fail => {
                NodeBase::Unknown
            }
        };
        NodeRow {
            node: index,
            name: line.name.clone(),
            base: base.into(),
            drain: state == ConfiguredState::Drain,
            fail: state == ConfiguredState::Fail,
            reason: line.reason.clone(),
            reason_ms: if line.reason.is_empty() { 0 } else { self.now_ms() },
            ..NodeRow::default()
        }
    }
}
