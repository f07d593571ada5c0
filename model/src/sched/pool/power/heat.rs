//! Among nodes of one rank, jobs get those that are cooled best. Light jobs get the others, so that the best stay free.

use std::cmp::Reverse;

use crate::inventory::Inventory;
use crate::policy::watts::Share;
use crate::sched::demand::Demand;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::start_now::Found;

/// The site's weight of cooling, then the inlet temperature. Lower is better.
type Warmth = (Reverse<u32>, i32);

/// A node without a weight and a reading comes last.
const UNKNOWN: Warmth = (Reverse(0), i32::MAX);

/// The warmth by position. Empty: no node has had a weight or a reading.
#[derive(Clone, Debug, Default)]
pub(in crate::sched) struct Heat(Vec<Warmth>);

impl Heat {
    /// Returns whether the order of the nodes may have changed.
    pub(in crate::sched) fn put(&mut self, inventory: &Inventory, position: u32, inlet_celsius: Option<i32>) -> bool {
        let cooling = inventory.power.nodes.get(position as usize).map_or(0, |node| node.cooling);
        let warmth = (Reverse(cooling), inlet_celsius.unwrap_or(UNKNOWN.1));
        let is_new = warmth != self.of(position);
        if is_new {
            self.0.resize(inventory.nodes.len(), UNKNOWN);
            self.0[position as usize] = warmth;
        }
        is_new
    }

    fn of(&self, position: u32) -> Warmth {
        self.0.get(position as usize).copied().unwrap_or(UNKNOWN)
    }
}

impl Pool {
    pub(in crate::sched) fn sort_coolest_first(&self, open: &mut [u32]) {
        if !self.heat.0.is_empty() {
            open.sort_by_cached_key(|at| (self.rank(*at), self.heat.of(*at)));
        }
    }

    /// `open` has the coolest nodes first.
    pub(super) fn find_by_heat(&self, prepared: &Prepared, demand: &Demand, open: &[u32]) -> Found {
        let coolest = self.find_nodes(prepared, demand, open);
        let Found::Nodes(allocation) = &coolest else { return coolest };
        let mut shares = allocation.nodes.iter().filter_map(|part| Share::of(&self.inventory, part));
        if self.heat.0.is_empty() || !shares.all(|share| self.consumer(prepared).is_light(share)) {
            return coolest;
        }
        let ranks = open.chunk_by(|a, b| self.rank(*a) == self.rank(*b));
        let warmest_first = ranks.flat_map(|equal| equal.chunk_by(|a, b| self.heat.of(*a) == self.heat.of(*b)).rev());
        match self.find_nodes(prepared, demand, &Vec::from_iter(warmest_first).concat()) {
            Found::Nodes(warmest) => Found::Nodes(warmest),
            Found::TooFew(_) | Found::None => coolest,
        }
    }
}
