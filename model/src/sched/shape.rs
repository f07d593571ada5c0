//! The nodes that a job needs for a planned start, in amounts.

use std::collections::BTreeMap;

use crate::placement::capacity::Portion;
use crate::placement::choice;
use crate::placement::layout::Candidate;
use crate::placement::request::ResourceRequest;
use crate::sched::amounts::Amounts;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;

/// The nodes that a job needs for a planned start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// So many nodes, with amounts for each node type; `None`: such nodes do not serve.
    Even(u32, Vec<Option<Amounts>>),
    /// These nodes, by position.
    Fixed(BTreeMap<u32, Amounts>),
}

/// The number of nodes by node type.
pub(super) type NodeTypeCounts = BTreeMap<u32, u32>;

impl Shape {
    /// `all` are the nodes of the partition, `usable` counts the usable ones. `None`: they could not run the job even if
    /// they were idle.
    pub(super) fn of(pool: &Pool, prepared: &Prepared, all: &[u32], usable: &NodeTypeCounts) -> Option<Self> {
        let serves = |shape: &Self| {
            let (request, count) = (&prepared.request, shape.count() as u32);
            let is_suitable = |at: &u32| shape.need(pool, *at).is_some() && pool.nodes[*at as usize].usable;
            choice::takes_any_nodes(request, count)
                || choice::fits_blocks(request, count, prepared.nodes(pool, all).filter(is_suitable))
        };
        Self::even(pool, prepared, usable).filter(serves).or_else(|| Self::fixed(pool, prepared, all))
    }

    /// The job on the fewest nodes that are alike, with the same part on each.
    fn even(pool: &Pool, prepared: &Prepared, usable: &NodeTypeCounts) -> Option<Self> {
        let request = &prepared.request;
        let mut counts: Vec<u32> = prepared.capacities.iter().flatten().map(|it| prepared.nodes_of(it)).collect();
        counts.sort_unstable();
        counts.dedup();
        let portion = |nodes: u32| request.even_portion(nodes);
        let takes =
            |node_type: u32, portion| prepared.capacities[node_type as usize].is_some_and(|it| it.takes(portion));
        let available = |portion: Portion| -> u32 {
            let serve = usable.iter().filter(|(node_type, _)| takes(**node_type, portion));
            serve.map(|(node_type, count)| count.saturating_sub(excluded(pool, request, *node_type))).sum()
        };
        let nodes =
            counts.into_iter().find(|nodes| *nodes <= request.max_nodes && available(portion(*nodes)) >= *nodes)?;
        let each = (0..prepared.capacities.len()).map(|node_type| {
            prepared
                .planned_amounts(pool, node_type, portion(nodes))
                .filter(|_| takes(node_type as u32, portion(nodes)))
        });
        Some(Self::Even(nodes, each.collect()))
    }

    /// The job on the first nodes that would serve if they were idle.
    fn fixed(pool: &Pool, prepared: &Prepared, all: &[u32]) -> Option<Self> {
        let node_type = |position: u32| pool.inventory.node(position).node_type as usize;
        let usable = prepared.nodes(pool, all).filter(|position| pool.nodes[*position as usize].usable);
        let candidates = usable.filter_map(|position| Some((position, prepared.capacities[node_type(position)]?)));
        let portions = choice::choose(&prepared.request, &pool.inventory, &candidates.collect::<Vec<Candidate>>())?;
        let part = |(position, portion): (u32, Portion)| {
            Some((position, prepared.planned_amounts(pool, node_type(position), portion)?))
        };
        portions.into_iter().map(part).collect::<Option<_>>().map(Self::Fixed)
    }

    /// The same with idle nodes. On these the job can start in any case.
    pub(super) fn idle(&self, pool: &Pool) -> Self {
        match self {
            Self::Even(nodes, each) => {
                let total = |(each, total): (&Option<Amounts>, &Amounts)| each.map(|_| *total);
                Self::Even(*nodes, each.iter().zip(&pool.totals).map(total).collect())
            }
            Self::Fixed(nodes) => Self::Fixed(nodes.keys().map(|at| (*at, pool.total(*at))).collect()),
        }
    }

    /// The number of nodes.
    pub(super) fn count(&self) -> usize {
        match self {
            Self::Even(nodes, _) => *nodes as usize,
            Self::Fixed(nodes) => nodes.len(),
        }
    }

    /// What the job needs of this node; `None`: the node does not serve.
    #[inline]
    pub(super) fn need(&self, pool: &Pool, position: u32) -> Option<Amounts> {
        match self {
            Self::Even(_, each) => each[pool.inventory.node(position).node_type as usize],
            Self::Fixed(nodes) => nodes.get(&position).copied(),
        }
    }
}

fn excluded(pool: &Pool, request: &ResourceRequest, node_type: u32) -> u32 {
    request.excluded.iter().filter(|position| pool.inventory.node(**position).node_type == node_type).count() as u32
}
