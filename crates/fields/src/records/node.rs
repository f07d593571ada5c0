//! Nodes and partitions as the listings see them, and the lines of sinfo: the nodes of a partition that look the same.

use std::sync::Arc;

use muster_dialect::state::{NodeBase, NodeFlags, NodeState};
use muster_proto::durable::power::{Request, State};
use muster_proto::durable::{self, NodeRow};
use muster_proto::wire::{NodeInfo, PartitionInfo};

use crate::field::Record;
use crate::value::{Value, made, text};

/// A node with its row. The row is empty if the answer has none.
#[derive(Debug, Clone, Default)]
pub struct Node {
    /// Without its row.
    pub info: NodeInfo,
    pub row: NodeRow,
    pub(crate) cluster: Arc<str>,
}

impl Node {
    pub fn new(mut info: NodeInfo, cluster: &Arc<str>) -> Self {
        let row = info.row.take().unwrap_or_default();
        Self { info, row, cluster: cluster.clone() }
    }

    pub fn state(&self) -> NodeState {
        node_state(&self.info, &self.row)
    }

    pub(crate) fn is_usable(&self) -> bool {
        let up = !matches!(self.state().base, NodeBase::Down | NodeBase::Unknown | NodeBase::Future);
        up && !self.row.drain && !self.row.fail && !self.row.not_responding
    }

    pub(crate) fn is_allocated(&self) -> bool {
        matches!(self.state().base, NodeBase::Allocated | NodeBase::Mixed) || self.info.completing
    }
}

/// State and flags; idle, mixed or allocated by what the node has given away.
pub fn node_state(info: &NodeInfo, row: &NodeRow) -> NodeState {
    let base = match row.base() {
        durable::NodeBase::Unknown => NodeBase::Unknown,
        durable::NodeBase::Down => NodeBase::Down,
        durable::NodeBase::Future => NodeBase::Future,
        durable::NodeBase::Up if info.alloc_cpus == 0 => NodeBase::Idle,
        durable::NodeBase::Up if info.alloc_cpus >= info.cpus => NodeBase::Allocated,
        durable::NodeBase::Up => NodeBase::Mixed,
    };
    let power = row.power.unwrap_or_default();
    let facts = [
        (row.drain, NodeFlags::DRAIN),
        (row.not_responding, NodeFlags::NOT_RESPONDING),
        (row.fail, NodeFlags::FAIL),
        (info.blocked, NodeFlags::BLOCKED),
        (row.external, NodeFlags::EXTERNAL),
        (info.cloud, NodeFlags::CLOUD),
        (!row.dynamic_keys.is_empty(), NodeFlags::DYNAMIC_NORM),
        (!matches!(power.request(), Request::None | Request::Up), NodeFlags::POWER_DOWN),
        (power.state() == State::PoweringDown, NodeFlags::POWERING_DOWN),
        (power.state() == State::PoweredDown, NodeFlags::POWERED_DOWN),
        (power.state() == State::PoweringUp, NodeFlags::POWERING_UP),
        (row.reboot.is_some_and(|reboot| reboot.issued_ms == 0), NodeFlags::REBOOT_REQUESTED),
        (row.reboot.is_some_and(|reboot| reboot.issued_ms != 0), NodeFlags::REBOOT_ISSUED),
        (row.maint || info.maintenance, NodeFlags::MAINTENANCE),
        (!info.reservation.is_empty(), NodeFlags::RESERVED),
        (info.completing, NodeFlags::COMPLETING),
        (info.planned && info.alloc_cpus < info.cpus, NodeFlags::PLANNED),
    ];
    let flags = facts.into_iter().filter(|(fact, _)| *fact).fold(NodeFlags::NONE, |all, (_, flag)| all | flag);
    NodeState::new(base, flags)
}

/// Nodes of a partition that share a line. Empty if the partition has no matching node.
#[derive(Debug, Clone)]
pub struct Line {
    pub partition: Arc<PartitionInfo>,
    pub nodes: Vec<Arc<Node>>,
    /// `--exact`: no `+` for "at least".
    pub exact: bool,
}

/// Where a field gets its value. Also decides which nodes share a line.
#[derive(Clone, Copy)]
pub enum Take {
    /// From the partition.
    Partition(fn(&PartitionInfo) -> Value<'_>),
    /// A key of the partition's line in slurm.conf. `ALL`, `N/A` and `NONE` are no value.
    Key(&'static str),
    /// From each node: nodes with different values have separate lines. The text is for a line without nodes.
    Node(fn(&Node) -> Value<'_>, &'static str),
    /// Sizes of a node, with colons between: the least is shown, with a `+` where other nodes have more.
    Sizes(&'static [fn(&NodeInfo) -> u64]),
    /// From all nodes together.
    Nodes(fn(&[Arc<Node>]) -> Value<'_>),
}

impl Record for Line {
    type Take = Take;

    fn value(&self, take: Take) -> Value<'_> {
        match (take, self.nodes.first()) {
            (Take::Partition(value), _) => value(&self.partition),
            (Take::Key(name), _) => match key(&self.partition, name) {
                Value::Text(text) if ["ALL", "N/A", "NONE"].contains(&&*text) => Value::Absent,
                value => value,
            },
            (Take::Node(value, _), Some(node)) => value(node),
            (Take::Node(_, none), None) => Value::Text(none.into()),
            (Take::Sizes(sizes), _) => self.sizes(sizes),
            (Take::Nodes(value), _) => value(&self.nodes),
        }
    }
}

impl Line {
    pub(crate) fn of_node(node: Node) -> Self {
        Self { partition: Arc::default(), nodes: vec![Arc::new(node)], exact: true }
    }

    pub(crate) fn of_partition(partition: PartitionInfo) -> Self {
        Self { partition: Arc::new(partition), nodes: Vec::new(), exact: true }
    }

    fn sizes(&self, sizes: &[fn(&NodeInfo) -> u64]) -> Value<'static> {
        let range = |of: &fn(&NodeInfo) -> u64| {
            let sizes = self.nodes.iter().map(|node| of(&node.info));
            (sizes.clone().min().unwrap_or(0), sizes.max().unwrap_or(0))
        };
        let told = |(least, most)| format!("{least}{}", if most > least && !self.exact { "+" } else { "" });
        let all: Vec<(u64, u64)> = sizes.iter().map(range).collect();
        let text = all.iter().copied().map(told).collect::<Vec<_>>().join(":");
        Value::Ranked(all.first().map_or(0, |(least, _)| *least), text.into())
    }

    /// Equal for all nodes that [agree](Line::agrees) in these fields, and for few others.
    pub fn key_of(node: &Node, takes: &[Take], exact: bool) -> Vec<u8> {
        let mut key = Vec::new();
        for take in takes {
            match take {
                Take::Node(value, _) => value(node).add_sort_key(&mut key),
                Take::Sizes(sizes) if exact => key.extend(sizes.iter().flat_map(|of| of(&node.info).to_be_bytes())),
                Take::Sizes(_) | Take::Partition(_) | Take::Key(_) | Take::Nodes(_) => {}
            }
        }
        key
    }

    /// Whether the node has what the line shows by this field.
    pub fn agrees(&self, node: &Arc<Node>, take: Take) -> bool {
        match (take, self.nodes.first()) {
            (Take::Node(value, _), Some(first)) => value(first) == value(node),
            (Take::Sizes(sizes), Some(first)) if self.exact => sizes.iter().all(|of| of(&first.info) == of(&node.info)),
            _ => true,
        }
    }
}

/// Whether a partition is listed only where hidden ones are asked for.
pub fn is_hidden(partition: &PartitionInfo) -> bool {
    partition.of_other_groups
        || matches!(key(partition, "Hidden"), Value::Text(hidden) if hidden.eq_ignore_ascii_case("yes"))
}

/// A key of slurm.conf's partition line with its effective value, in any case.
pub(crate) fn key<'a>(partition: &'a PartitionInfo, name: &str) -> Value<'a> {
    let found = partition.keys.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
    found.map_or(Value::Absent, |(_, value)| text(value))
}

/// The same in small letters.
pub(crate) fn small_key(partition: &PartitionInfo, name: &str) -> Value<'static> {
    match key(partition, name) {
        Value::Text(text) => made(text.to_ascii_lowercase()),
        _ => Value::Absent,
    }
}
