//! Events of `sacctmgr list events`: when nodes were down or drained, and which resources the cluster had.

use std::sync::Arc;

use muster_dialect::hostlist;
use muster_proto::durable::{ClusterEvent, NodeBase, NodeEvent, RecordRow, Series, record_row::About};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;
use crate::policy::tres::node_billing;
use crate::resources::Tres;

/// The part of a node's reason that an event keeps, bytes.
const REASON_BYTES_MAX: usize = 256;

impl Cluster {
    /// Adds a record. `end_ms` 0: not known yet.
    pub(crate) fn add_record(&mut self, series: Series, about: About, start_ms: u64, end_ms: u64) -> u64 {
        let row = RecordRow { record: 0, start_ms, end_ms, about: Some(about) };
        self.records.add(series, row, self.meta.cluster_ms, &mut self.changed)
    }

    /// Called with each change of the node's row.
    pub(super) fn record_node_event(&mut self, index: u32) {
        let Some(node) = self.nodes.get(index) else { return };
        let (open, about) = (node.row.event, self.node_event(node).map(About::NodeEvent));
        let event = self.replace_event(Series::NodeEvents, open, about);
        if let Some(node) = self.nodes.rows.get_mut(&index).filter(|_| event != open) {
            Arc::make_mut(node).row.event = event;
        }
    }

    /// Called when a configuration was put in force.
    pub(crate) fn record_cluster_event(&mut self) {
        if !self.is_accounting() {
            return;
        }
        let nodes = || self.nodes.iter().filter(|node| !node.row.removed);
        let tres: Tres = nodes().map(|node| self.node_tres(node)).sum();
        let names: Vec<&str> = nodes().map(|node| node.name()).collect();
        let event = ClusterEvent { nodes: hostlist::fold(&names), tres: self.tres_text(&tres) };
        let open = self.records.after(Series::ClusterEvents, 0).next_back().map_or(0, |row| row.record);
        self.replace_event(Series::ClusterEvents, open, Some(About::ClusterEvent(event)));
    }

    /// All resources of a node, with their billing.
    pub(crate) fn node_tres(&self, node: &Node) -> Tres {
        let tres = Tres::from(node.total());
        Tres { billing: node_billing(&tres, node.index(), &self.inventory()), ..tres }
    }

    /// Ends the record `open` and begins another, unless they say the same. Returns the one that is open then; 0: none.
    fn replace_event(&mut self, series: Series, open: u64, about: Option<About>) -> u64 {
        if self.records.get(open).and_then(|row| row.about.as_ref()) == about.as_ref() {
            return open;
        }
        let now_ms = self.now_ms();
        self.records.end(open, now_ms, &mut self.changed);
        about.map_or(0, |about| self.add_record(series, about, now_ms, 0))
    }

    /// Without billing, which needs the inventory: a command that changes many nodes would build that for each.
    fn node_event(&self, node: &Node) -> Option<NodeEvent> {
        let (row, down) = (&node.row, node.row.base() == NodeBase::Down);
        ((down || row.drain || row.fail) && !row.removed && self.is_accounting()).then(|| NodeEvent {
            node: row.name.clone(),
            down,
            drain: row.drain,
            fail: row.fail,
            reason: row.reason[..row.reason.floor_char_boundary(REASON_BYTES_MAX)].to_owned(),
            reason_uid: row.reason_uid,
            tres: self.tres_text(&Tres { nodes: 0, ..Tres::from(node.total()) }),
        })
    }

    fn tres_text(&self, tres: &Tres) -> String {
        tres.list(self.config().map_or(&[], |config| &config.conf.accounting_tres)).to_string()
    }
}
