//! Resources as plain numbers, so that thousands of nodes are compared in microseconds.
//!
//! Amounts tell when and on which nodes a job could start. [`crate::placement`] then decides which cores and devices it
//! gets.

use muster_proto::durable::NodeAllocation;

use crate::inventory::Inventory;
use crate::policy::reservation::Reservation;
use crate::resources::{BitSet, GresKind, NodeFree, devices_in};

/// Kinds of devices that are counted. For further kinds, starts are planned as if they were free.
const KINDS_MAX: usize = 6;

/// Cores, memory in MiB, and devices of each counted kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Amounts([u32; 2 + KINDS_MAX]);

impl Amounts {
    /// More than any node has.
    pub(super) const ALL: Self = Self([u32::MAX; 2 + KINDS_MAX]);

    pub(super) fn cores(self) -> u32 {
        self.0[0]
    }

    pub(super) fn memory_mib(self) -> u32 {
        self.0[1]
    }

    /// The same with so many cores.
    pub(super) fn with_cores(mut self, cores: u32) -> Self {
        self.0[0] = cores;
        self
    }

    /// The same with so much memory.
    pub(super) fn with_memory(mut self, mib: u32) -> Self {
        self.0[1] = mib;
        self
    }

    /// The same without cores and memory.
    pub(super) fn devices(mut self) -> Self {
        self.0[..2].fill(0);
        self
    }

    /// Whether `free` has all of them.
    pub(super) fn fit(self, free: Self) -> bool {
        // Without an early end, the compiler compares all of them at once.
        self.0.iter().zip(free.0).fold(true, |fit, (asked, free)| fit & (*asked <= free))
    }

    pub(super) fn plus(self, more: Self) -> Self {
        self.with(more, u32::saturating_add)
    }

    pub(super) fn minus(self, less: Self) -> Self {
        self.with(less, u32::saturating_sub)
    }

    /// The smaller one of each.
    pub(super) fn min(self, other: Self) -> Self {
        self.with(other, u32::min)
    }

    /// Those of `other` where this has none.
    pub(super) fn or(self, other: Self) -> Self {
        self.with(other, |own, other| if own == 0 { other } else { own })
    }

    /// The number of bits of each: equal for amounts that are alike.
    pub(super) fn magnitudes(self) -> [u8; 2 + KINDS_MAX] {
        self.0.map(|amount| (u32::BITS - amount.leading_zeros()) as u8)
    }

    fn with(mut self, other: Self, combine: impl Fn(u32, u32) -> u32) -> Self {
        for (own, other) in self.0.iter_mut().zip(other.0) {
            *own = combine(*own, other);
        }
        self
    }
}

/// What is counted on a site.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Counted {
    /// Whether memory is allocated to jobs.
    memory: bool,
    devices: Vec<GresKind>,
}

impl Counted {
    pub(super) fn of(inventory: &Inventory) -> Self {
        let mut devices: Vec<GresKind> =
            inventory.node_types.iter().flat_map(|node_type| node_type.total.gres.keys().cloned()).collect();
        devices.sort();
        devices.dedup();
        devices.truncate(KINDS_MAX);
        Self { memory: inventory.counts_memory, devices }
    }

    pub(super) fn free(&self, free: &NodeFree) -> Amounts {
        let count = |kind: &GresKind| free.gres.get(kind).map_or(0, |pool| pool.count);
        self.amounts(free.cores.len(), free.mem_mib, count)
    }

    pub(super) fn taken(&self, allocation: &NodeAllocation) -> Amounts {
        let count = |kind: &GresKind| devices_in(allocation, kind).into();
        self.amounts(BitSet::from_bytes(&allocation.cores).len(), allocation.mem_mib, count)
    }

    /// The devices of this kind in `amounts`; 0 if the kind is not counted.
    pub(super) fn devices_of(&self, amounts: Amounts, kind: &GresKind) -> u32 {
        self.devices.iter().position(|it| it == kind).map_or(0, |at| amounts.0[2 + at])
    }

    /// What a reservation has of a node of which it has `cores`.
    pub(super) fn reserved(&self, reservation: &Reservation, node: u32, cores: u32) -> Amounts {
        self.amounts(cores, 0, |kind| reservation.count_on(node, kind).unwrap_or(0).into())
    }

    pub(super) fn amounts(&self, cores: u32, mem_mib: u64, devices: impl Fn(&GresKind) -> u64) -> Amounts {
        let narrow = |count: u64| u32::try_from(count).unwrap_or(u32::MAX);
        let mut amounts = Amounts::default();
        amounts.0[0] = cores;
        amounts.0[1] = if self.memory { narrow(mem_mib) } else { 0 };
        for (at, kind) in self.devices.iter().enumerate() {
            amounts.0[2 + at] = narrow(devices(kind));
        }
        amounts
    }

    /// `free` without what exceeds `most`. The highest cores and devices are left out.
    pub(super) fn limit(&self, free: &NodeFree, most: Amounts) -> NodeFree {
        let mut limited = free.clone();
        limited.cores = first(&free.cores, most.0[0]);
        if self.memory {
            limited.mem_mib = free.mem_mib.min(u64::from(most.0[1]));
        }
        for (at, kind) in self.devices.iter().enumerate() {
            let Some(pool) = limited.gres.get_mut(kind) else { continue };
            pool.count = pool.count.min(u64::from(most.0[2 + at]));
            pool.indices = first(&pool.indices, most.0[2 + at]);
        }
        limited
    }
}

fn first(set: &BitSet, count: u32) -> BitSet {
    let mut first = BitSet::default();
    set.iter().take(count as usize).for_each(|bit| first.insert(bit));
    first
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use crate::sched::testing::World;

    pub(in crate::sched) fn cores(count: u32) -> Amounts {
        Amounts([count, 0, 0, 0, 0, 0, 0, 0])
    }

    #[test]
    fn amounts_of_a_node_are_those_of_its_parts() {
        let inventory = World::golden().inventory;
        let counted = Counted::of(&inventory);
        let free = inventory.node_type(0).total.free();
        let all = counted.free(&free);
        assert_eq!(all.0[..3], [4, 4_000, 2]);
        let some = Amounts([3, 100, 1, 0, 0, 0, 0, 0]);
        assert!(some.fit(all) && !all.fit(some));
        assert_eq!(counted.free(&counted.limit(&free, some)), some);
        assert_eq!(all.minus(some).plus(some), all);
    }
}
