//! `--nodelist`, `--exclude` and `--extra`: the nodes that a job must have, and those that it must not get.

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
    /// is external while the job is not, or fails the job's `--extra`.
    pub(crate) fn of(request: &Request, inventory: &Inventory) -> Option<Self> {
        let required = inventory.positions_of(&request.required_nodes)?;
        let excluded = excluded_nodes(request, inventory);
        if !request.options().node_pool || !(1..required.len()).contains(&(request.max_nodes as usize)) {
            let failing = inventory.extras.failing(&request.options().extra_constraint);
            let is_external = |position| !request.external && inventory.external.binary_search(position).is_ok();
            let is_closed = |position| is_external(position) || failing.binary_search(position).is_ok();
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
    let failing = inventory.extras.failing(&request.options().extra_constraint);
    let excluded = union(named, failing);
    if request.external { excluded } else { union(excluded, inventory.external.clone()) }
}

fn union(one: Arc<[u32]>, other: Arc<[u32]>) -> Arc<[u32]> {
    match () {
        () if other.is_empty() => one,
        () if one.is_empty() => other,
        () => BTreeSet::from_iter(one.iter().chain(&*other).copied()).into_iter().collect(),
    }
}
