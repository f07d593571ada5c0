//! The nodes that jobs of each scope may get.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::reservation::Reservations;
use crate::sched::queue::Scope;

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct Scopes {
    inventory: Arc<Inventory>,
    /// Partitions as jobs of a reservation see them, if such jobs wait.
    within: BTreeMap<Scope, InventoryPartition>,
}

impl Scopes {
    pub(super) fn new(inventory: Arc<Inventory>) -> Self {
        Self { inventory, within: BTreeMap::new() }
    }

    /// The partition, without nodes that the reservation does not have. With FLEX, these come last.
    pub(super) fn get(&self, scope: &Scope) -> Option<&InventoryPartition> {
        let within = if scope.reservation == 0 { None } else { self.within.get(scope) };
        within.or_else(|| self.inventory.partitions.get(&scope.partition))
    }

    /// Makes the scope, if it is new.
    pub(super) fn add(&mut self, scope: &Scope, all: &Reservations) {
        let new = all.by_id(scope.reservation).filter(|_| !self.within.contains_key(scope));
        let Some((reservation, partition)) = new.zip(self.inventory.partitions.get(&scope.partition)) else { return };
        let has = |node| reservation.cores_on(node).is_some();
        let mut within = self.inventory.within(partition, |node| has(node) || !reservation.confines());
        within.positions.sort_by_key(|position| !has(self.inventory.node(*position).index));
        self.within.insert(scope.clone(), within);
    }

    pub(super) fn put_inventory(&mut self, inventory: Arc<Inventory>, all: &Reservations) {
        self.inventory = inventory;
        self.follow(all);
    }

    /// The reservations have changed.
    pub(super) fn follow(&mut self, all: &Reservations) {
        let scopes: Vec<Scope> = std::mem::take(&mut self.within).into_keys().collect();
        scopes.iter().for_each(|scope| self.add(scope, all));
    }
}
