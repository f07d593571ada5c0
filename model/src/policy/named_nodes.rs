//! `--nodelist` and `--exclude`: the nodes that a job must have, and those that it must not get.

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_proto::durable::Request;

use crate::inventory::Inventory;

/// Node positions, ascending.
#[derive(Clone, Debug)]
pub(crate) struct NamedNodes {
    pub(crate) required: Arc<[u32]>,
    /// Those that do not exist are ignored.
    pub(crate) excluded: Arc<[u32]>,
}

impl NamedNodes {
    /// A pool requires no node, and excludes all that it does not have. `None`: a required node does not exist,
    /// or is external while the job is not.
    pub(crate) fn of(request: &Request, inventory: &Inventory) -> Option<Self> {
        let required = inventory.positions_of(&request.required_nodes)?;
        let excluded = excluded_nodes(request, inventory);
        if !request.options().node_pool || !(1..required.len()).contains(&(request.max_nodes as usize)) {
            let is_closed = |position| !request.external && inventory.external.binary_search(position).is_ok();
            return if required.iter().any(is_closed) { None } else { Some(Self { required, excluded }) };
        }
        let is_out =
            |position: &u32| required.binary_search(position).is_err() || excluded.binary_search(position).is_ok();
        Some(Self {
            required: Arc::default(),
            excluded: (0..).take(inventory.positions.len()).filter(is_out).collect(),
        })
    }
}

/// Only an external job can use a node without a daemon.
fn excluded_nodes(request: &Request, inventory: &Inventory) -> Arc<[u32]> {
    let named = inventory.known_positions_of(&request.excluded_nodes);
    match () {
        () if request.external || inventory.external.is_empty() => named,
        () if named.is_empty() => inventory.external.clone(),
        () => BTreeSet::from_iter(named.iter().chain(&*inventory.external).copied()).into_iter().collect(),
    }
}
