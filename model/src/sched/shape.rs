//! The nodes that a job needs for a planned start, in amounts.

use std::collections::BTreeMap;

use crate::inventory::ByType;
use crate::placement::capacity::Portion;
use crate::placement::choice;
use crate::placement::layout::Candidate;
use crate::resources::BitSet;
use crate::sched::amounts::Amounts;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;

/// The nodes that a job needs for a planned start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Shape {
    /// So many nodes, with the same part of the job on each.
    Even(u32, Needs),
    /// These nodes, by position.
    Fixed(BTreeMap<u32, Amounts>),
}

/// What a part of a job needs of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Needs {
    /// `u32::MAX` stands for all that the node has.
    amounts: ByType<Amounts>,
    /// The types that have to change their features, for which they must be idle.
    changing: BitSet,
}

impl Shape {
    /// `all` are the nodes of the partition. `None`: the usable ones could not run the job even if they were idle.
    pub(super) fn of(pool: &Pool, prepared: &Prepared, all: &[u32]) -> Option<Self> {
        let serves = |shape: &Self| {
            let (request, count) = (&prepared.request, shape.count() as u32);
            let suitable = usable(pool, prepared, all).filter(|at| shape.need(pool, *at).is_some());
            choice::takes_any_nodes(request, count) || choice::fits_blocks(request, count, suitable)
        };
        Self::even(pool, prepared, all).filter(serves).or_else(|| Self::fixed(pool, prepared, all))
    }

    /// The job on the fewest nodes that are alike, with the same part on each.
    fn even(pool: &Pool, prepared: &Prepared, all: &[u32]) -> Option<Self> {
        let (request, inventory) = (&prepared.request, &pool.inventory);
        let mut counts: Vec<u32> = prepared.capacities.values().map(|it| prepared.nodes_of(&it)).collect();
        counts.sort_unstable();
        counts.dedup();
        let takes = |node_type: u32, portion| prepared.capacities.get(node_type).is_some_and(|it| it.takes(portion));
        let has_enough = |nodes: &u32| {
            let portion = request.even_portion(*nodes);
            let mut large = usable(pool, prepared, all).filter(|at| takes(inventory.node(*at).node_type, portion));
            large.nth(*nodes as usize - 1).is_some()
        };
        let nodes = counts.into_iter().filter(|nodes| *nodes <= request.max_nodes).find(has_enough)?;
        let portion = request.even_portion(nodes);
        let amounts = prepared.capacities.with(|node_type| {
            let own = takes(node_type, portion).then(|| prepared.planned_amounts(pool, node_type, portion))??;
            let has_all_memory = own.memory_mib() == pool.totals[node_type as usize].memory_mib();
            Some(if has_all_memory { own.with_memory(u32::MAX) } else { own })
        });
        let mut changing = BitSet::default();
        if !request.constraint.sets.is_empty() {
            let types = (0..).zip(&inventory.node_types);
            changing = types.filter(|(_, it)| request.changes_features_of(it)).map(|(at, _)| at).collect();
        }
        Some(Self::Even(nodes, Needs { amounts, changing }))
    }

    /// The job on the first nodes that would serve if they were idle.
    fn fixed(pool: &Pool, prepared: &Prepared, all: &[u32]) -> Option<Self> {
        let node_type = |position: u32| pool.inventory.node(position).node_type;
        let candidate = |position| Some((position, prepared.capacities.get(node_type(position))?));
        let candidates: Vec<Candidate> = usable(pool, prepared, all).filter_map(candidate).collect();
        let portions = choice::choose(&prepared.request, &pool.inventory, &candidates)?;
        let part = |(position, portion): (u32, Portion)| {
            let own = prepared.planned_amounts(pool, node_type(position), portion)?;
            let changes = prepared.request.changes_features_of(pool.inventory.node_type(position));
            Some((position, if changes { pool.total(position) } else { own }))
        };
        portions.into_iter().map(part).collect::<Option<_>>().map(Self::Fixed)
    }

    /// The same with idle nodes. On these the job can start in any case.
    pub(super) fn idle(&self, pool: &Pool) -> Self {
        match self {
            Self::Even(nodes, Needs { amounts, .. }) => {
                let amounts = amounts.with(|node_type| amounts.get(node_type).map(|_| Amounts::ALL));
                Self::Even(*nodes, Needs { amounts, changing: BitSet::default() })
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
            Self::Even(_, Needs { amounts, changing }) => {
                let node_type = pool.inventory.node(position).node_type;
                let (own, total) = (amounts.get(node_type)?, pool.totals[node_type as usize]);
                Some(if changing.contains(node_type) { total } else { own.min(total) })
            }
            Self::Fixed(nodes) => nodes.get(&position).copied(),
        }
    }
}

fn usable<'a>(pool: &'a Pool, prepared: &'a Prepared, all: &'a [u32]) -> impl Iterator<Item = u32> + 'a {
    prepared.nodes(pool, all).filter(|position| pool.nodes[*position as usize].usable)
}
