//! The state and the resources of each node, for metrics.

use muster_dialect::state::NodeState;
use muster_dialect::tres::GPU;
use muster_fields::records::node_state;
use muster_model::cluster::Node;
use muster_model::resources::Tres;
use muster_proto::durable::NodeEnergy;
use muster_proto::wire::{ListNodes, NodeInfo};

use super::{context, node};
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::Visibility;

/// One resource of a node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Amounts {
    pub(crate) total: u64,
    /// Without what is kept for the system.
    pub(crate) for_jobs: u64,
    pub(crate) allocated: u64,
}

/// See the module.
#[derive(Debug)]
pub(crate) struct NodeFigures {
    pub(crate) name: String,
    pub(crate) state: NodeState,
    /// By `scontrol power up`, and `ResumeProgram` was not called yet.
    pub(crate) is_asked_to_wake: bool,
    /// It can take new jobs.
    pub(crate) is_usable: bool,
    pub(crate) partitions: Vec<String>,
    pub(crate) cpus: Amounts,
    pub(crate) mem_mib: Amounts,
    pub(crate) gpus: Amounts,
    /// This and the next are from its last heartbeat.
    pub(crate) free_mem_mib: Option<u64>,
    pub(crate) certificates_end_s: Option<u64>,
    /// `None`: its energy was never measured.
    pub(crate) energy: Option<NodeEnergy>,
    pub(crate) inlet_celsius: Option<i32>,
}

/// In the order of the configuration.
pub(crate) async fn node_census(controller: &ControllerContext, member: &ReplicaContext) -> Vec<NodeFigures> {
    let (nodes, all) = (context::nodes(member), ListNodes::default());
    let listed = node::nodes(controller, member, &Visibility::All, &all).await.into_iter().flat_map(|(rows, _)| rows);
    listed.filter_map(|info| Some(figures(nodes.get(&info.row.as_ref()?.node)?, info))).collect()
}

fn figures(node: &Node, info: NodeInfo) -> NodeFigures {
    let for_jobs = Tres::from(&node.total_for_jobs());
    let allocated_gpus = gpus(&node.allocations.values().map(Tres::from).sum::<Tres>()).min(gpus(&for_jobs));
    NodeFigures {
        name: node.name().to_owned(),
        state: node_state(&info, info.row.as_ref().unwrap_or(&node.row)),
        is_asked_to_wake: node.power().request() == muster_proto::durable::power::Request::Up,
        is_usable: node.is_usable(),
        cpus: Amounts { total: info.cpus.into(), for_jobs: for_jobs.cpus, allocated: info.alloc_cpus.into() },
        mem_mib: Amounts { total: info.real_memory_mib, for_jobs: for_jobs.mem_mib, allocated: info.alloc_mem_mib },
        gpus: Amounts { total: gpus(&for_jobs), for_jobs: gpus(&for_jobs), allocated: allocated_gpus },
        free_mem_mib: Some(info.free_mem_mib).filter(|mib| *mib != u64::MAX),
        certificates_end_s: Some(info.certificates_end_s).filter(|end_s| *end_s != 0),
        energy: Some(node.row.energy()).filter(|it| it.ledger != 0),
        inlet_celsius: node.row.inlet_celsius,
        partitions: info.partitions,
    }
}

/// Of all types, whether or not `AccountingStorageTRES` tracks them.
pub(super) fn gpus(tres: &Tres) -> u64 {
    tres.gres.iter().filter(|(kind, _)| kind.name == GPU).map(|(_, count)| count).sum()
}
