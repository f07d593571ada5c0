//! A node as the web page shows it: its condition, and what is allocated and free.

use muster_dialect::state::{NodeBase, NodeFlags, NodeState};
use muster_proto::wire::GpuCounts;
use schemars::JsonSchema;
use serde::Serialize;

use crate::records::Node;

/// The nodes, in the order of the configuration.
#[derive(Serialize, JsonSchema)]
pub struct NodeRows {
    nodes: Vec<NodeRow>,
}

/// One node.
#[derive(Serialize, JsonSchema)]
struct NodeRow {
    name: String,
    /// As `scontrol show node` prints it.
    state: String,
    condition: Condition,
    reason: String,
    partitions: Vec<String>,
    cpus: u32,
    allocated_cpus: u32,
    mem_mib: u64,
    allocated_mem_mib: u64,
    /// One item for each type.
    gpus: Vec<Gpus>,
    /// Whether a job runs there, or has not released it.
    is_busy: bool,
    is_drained: bool,
    /// Whether jobs wait for proof that it is off.
    is_lost: bool,
    /// Whether a fence operation is open. The node stays out of service until that ends.
    is_being_fenced: bool,
    /// Whether `State=RESUME` would return it to service.
    is_resumable: bool,
}

/// The state and the flags of a node in one word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum Condition {
    Down,
    Drain,
    PowerSaving,
    NotResponding,
    Reserved,
    Allocated,
    Mixed,
    Idle,
}

/// The GPUs of one type.
#[derive(Serialize, JsonSchema)]
struct Gpus {
    /// Empty: they have none.
    r#type: String,
    total: u32,
    /// This includes each GPU of which a job has a part.
    allocated: u32,
    /// Those that a job without a reservation could get now.
    free: u32,
}

impl FromIterator<Node> for NodeRows {
    fn from_iter<I: IntoIterator<Item = Node>>(nodes: I) -> Self {
        Self { nodes: nodes.into_iter().map(NodeRow::of).collect() }
    }
}

impl NodeRow {
    fn of(node: Node) -> Self {
        let (state, is_busy) = (node.state(), node.info.alloc_cpus != 0 || node.info.completing);
        let Node { info, row, .. } = node;
        let out_of_service = [
            NodeFlags::DRAIN,
            NodeFlags::FAIL,
            NodeFlags::NOT_RESPONDING,
            NodeFlags::REBOOT_REQUESTED,
            NodeFlags::REBOOT_ISSUED,
            NodeFlags::POWER_DOWN,
            NodeFlags::POWERING_DOWN,
        ];
        let is_out = !row.reason.is_empty() || state.base == NodeBase::Down || has_any(state, &out_of_service);
        let gpus = |GpuCounts { r#type, total, allocated, free }| Gpus { r#type, total, allocated, free };
        Self {
            name: row.name,
            state: state.to_string(),
            condition: Condition::of(state),
            reason: row.reason,
            partitions: info.partitions,
            cpus: info.cpus,
            allocated_cpus: info.alloc_cpus,
            mem_mib: info.real_memory_mib,
            allocated_mem_mib: info.alloc_mem_mib,
            gpus: info.gpus.into_iter().map(gpus).collect(),
            is_busy,
            is_drained: row.drain,
            is_lost: is_busy && state.base == NodeBase::Down && row.not_responding,
            is_being_fenced: row.fencing,
            is_resumable: is_out && !row.fencing,
        }
    }
}

impl Condition {
    /// What keeps new jobs from the node comes before what runs on it.
    fn of(state: NodeState) -> Self {
        let has = |flags: &[NodeFlags]| has_any(state, flags);
        match state.base {
            NodeBase::Down => Self::Down,
            _ if has(&[NodeFlags::FAIL]) => Self::Down,
            _ if has(&[NodeFlags::DRAIN]) => Self::Drain,
            _ if has(&[NodeFlags::POWERED_DOWN, NodeFlags::POWERING_DOWN, NodeFlags::POWERING_UP]) => Self::PowerSaving,
            NodeBase::Unknown => Self::NotResponding,
            _ if has(&[NodeFlags::NOT_RESPONDING]) => Self::NotResponding,
            NodeBase::Future => Self::Reserved,
            _ if has(&[NodeFlags::RESERVED, NodeFlags::MAINTENANCE]) => Self::Reserved,
            NodeBase::Allocated => Self::Allocated,
            NodeBase::Mixed => Self::Mixed,
            _ if has(&[NodeFlags::COMPLETING]) => Self::Mixed,
            _ => Self::Idle,
        }
    }
}

fn has_any(state: NodeState, flags: &[NodeFlags]) -> bool {
    flags.iter().any(|flag| state.flags.contains(*flag))
}
