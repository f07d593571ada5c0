//! `Topology=` of nodes and partitions that is in no file.

use muster_dialect::errno::ESLURM_REQUESTED_TOPO_CONFIG_UNAVAILABLE;
use muster_proto::durable::RegisterNode;

use crate::cluster::command_result::Refusal;
use crate::cluster::tables::node::Node;
use crate::config::InForce;

/// Checks `Topology=` of a node.
pub(super) fn check_places(config: &InForce, places: &str) -> Result<(), Refusal> {
    config.topologies.check_places(places).map_err(|why| Refusal::new(ESLURM_REQUESTED_TOPO_CONFIG_UNAVAILABLE, why))
}

/// Checks `Topology=` of a partition.
pub(super) fn check_topology(config: &InForce, name: &str) -> Result<(), Refusal> {
    let exists = name.is_empty() || config.topologies.named(name).is_ok();
    if exists { Ok(()) } else { Err(ESLURM_REQUESTED_TOPO_CONFIG_UNAVAILABLE.into()) }
}

/// The other places that a new daemon names in `--conf`. A wrong one must not keep it from reporting its jobs.
pub(super) fn reported_places(
    config: &InForce,
    node: &Node,
    command: &RegisterNode,
) -> Result<Option<String>, Refusal> {
    let may_move = node.brings_places() && (node.row.start_ms != command.start_ms || !node.is_awake());
    let places = command.dynamic_keys.get("Topology").filter(|it| may_move && Some(it.as_str()) != node.places());
    let checked = places.map(|places| check_places(config, places).map(|()| places.clone())).transpose();
    checked.or_else(|refusal| if node.is_awake() && !node.allocations.is_empty() { Ok(None) } else { Err(refusal) })
}
