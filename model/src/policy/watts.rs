//! The watts that a job counts for: what it states, else what its cores and GPUs draw on each of its nodes.

use std::collections::BTreeMap;

use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_proto::durable::{NodeAllocation, Request};

use crate::inventory::Inventory;
use crate::resources::{BitSet, GresKind, NodeTotal, devices_in};

/// Parts of one GPU in a [`Share`].
const GPU_PARTS: u64 = 1_000;

/// Watts by the index of the budget. No entry is 0.
pub(crate) type Draw = BTreeMap<usize, u64>;

/// What a job has of one node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Share {
    pub(crate) position: u32,
    cores: u32,
    gpu_parts: u64,
}

impl Share {
    /// `shard` and `mps` count for their part of the node's GPUs.
    pub(crate) fn new(inventory: &Inventory, position: u32, cores: u32, devices: impl Fn(&GresKind) -> u32) -> Self {
        let total = &inventory.node_type(position).total;
        let all = count(total, GPU).saturating_mul(GPU_PARTS);
        let kinds = total.gres.keys().filter(|kind| kind.name == GPU || is_part_of_gpu(&kind.name));
        let parts = kinds.map(|kind| all.saturating_mul(devices(kind).into()) / count(total, &kind.name).max(1));
        Self { position, cores, gpu_parts: parts.fold(0, u64::saturating_add).min(all) }
    }

    /// `None`: the node has left the configuration.
    pub(crate) fn of(inventory: &Inventory, part: &NodeAllocation) -> Option<Self> {
        let cores = BitSet::from_bytes(&part.cores).len();
        Some(Self::new(inventory, inventory.position_of(part.node)?, cores, |kind| devices_in(part, kind)))
    }

    /// The same cores and GPUs on another node.
    pub(crate) fn on(self, position: u32) -> Self {
        Self { position, ..self }
    }

    /// Rounded up. It fits 32 bits, so no sum over jobs overflows.
    fn watts(self, inventory: &Inventory) -> u64 {
        let Some(node) = inventory.power.nodes.get(self.position as usize) else { return 0 };
        let cores = inventory.node_type(self.position).total.cores.max(1);
        let of_cores = (u64::from(node.cpu_watts) * u64::from(self.cores.min(cores))).div_ceil(cores.into());
        let of_gpus = self.gpu_parts.saturating_mul(node.gpu_watts.into()).div_ceil(GPU_PARTS);
        (of_cores + of_gpus).min(u32::MAX.into())
    }
}

/// A job in one partition, as budgets see it.
#[derive(Clone, Copy)]
pub(crate) struct Consumer<'a> {
    pub(crate) inventory: &'a Inventory,
    pub(crate) request: &'a Request,
    pub(crate) partition: &'a str,
}

impl Consumer<'_> {
    /// What it adds to the idle node.
    pub(crate) fn watts(&self, share: Share) -> u64 {
        match self.request.options().watts {
            0 => share.watts(self.inventory),
            stated => stated.into(),
        }
    }

    /// Whether it draws less than half of what all cores and GPUs of the node would.
    pub(crate) fn is_light(&self, share: Share) -> bool {
        let whole = Share::new(self.inventory, share.position, u32::MAX, |_| u32::MAX);
        2 * self.watts(share) < whole.watts(self.inventory)
    }

    pub(crate) fn budgets(&self, position: u32) -> impl Iterator<Item = usize> {
        self.inventory.power.budgets_of(position, self.partition)
    }

    pub(crate) fn draw(&self, shares: impl Iterator<Item = Share>) -> Draw {
        if self.inventory.power.budgets.is_empty() {
            return Draw::new();
        }
        let drawing = shares.map(|share| (share.position, self.watts(share))).filter(|(_, watts)| *watts != 0);
        sum(drawing.flat_map(|(position, watts)| self.budgets(position).map(move |budget| (budget, watts))))
    }

    pub(crate) fn draw_of<'p>(&self, parts: impl IntoIterator<Item = &'p NodeAllocation>) -> Draw {
        self.draw(parts.into_iter().filter_map(|part| Share::of(self.inventory, part)))
    }
}

/// Adds up the watts of each budget.
pub(crate) fn sum(entries: impl Iterator<Item = (usize, u64)>) -> Draw {
    let mut draw = Draw::new();
    entries.for_each(|(budget, watts)| *draw.entry(budget).or_default() += watts);
    draw
}

fn count(total: &NodeTotal, name: &str) -> u64 {
    total.gres.iter().filter(|(kind, _)| kind.name == name).fold(0, |sum, (_, all)| all.count.saturating_add(sum))
}
