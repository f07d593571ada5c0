//! Resources of a node, and the free part of them: core bitmaps, memory and devices.
//!
//! The scheduler plans with these types and apply checks with them, so "free" means the same to both.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::tres::{GPU, is_part_of_gpu};
use muster_proto::durable::{GresAllocation, NodeAllocation};

use super::bit_set::BitSet;
use super::wiring::Wiring;

/// A kind of device: a name such as "gpu" and an optional type such as "a100".
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct GresKind {
    /// "gpu"
    pub name: String,
    /// "a100", or empty.
    pub kind: String,
}

/// Devices of one kind: a count, and the numbers of the free ones if they are numbered.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct GresFree {
    /// Free devices. A number occurs only once among all types of a name.
    pub indices: BitSet,
    /// Free count; equals `indices.len()` for numbered devices.
    pub count: u64,
    /// Whether the devices are numbered, as opposed to a plain count.
    pub numbered: bool,
    /// For `shard` and `mps`.
    pub shares: Option<Box<GpuShares>>,
    /// A request for any type takes the type with the lowest rank first.
    pub rank: u32,
}

/// Parts of GPUs. A job gets its parts from one GPU, which is then not given out whole or under another name.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct GpuShares {
    /// The free count by number of the GPU.
    pub free: BTreeMap<u32, u64>,
    /// Only one GPU of the node is shared at a time.
    pub one_gpu: bool,
    /// With `LL_SHARED_GRES`, the whole count by number of the GPU: the least loaded one is taken. Otherwise empty.
    pub spread_over: BTreeMap<u32, u64>,
    /// The rank of each GPU's type, unless it is 0.
    pub ranks: BTreeMap<u32, u32>,
}

impl GresFree {
    /// These numbered devices.
    pub fn of_devices(indices: BitSet) -> Self {
        Self { count: indices.len().into(), indices, numbered: true, ..Self::default() }
    }

    /// These parts of GPUs.
    pub fn of_shares(shares: GpuShares) -> Self {
        Self { count: shares.sum(), shares: Some(Box::new(shares)), ..Self::default() }
    }

    /// The most that one job can get.
    pub fn available(&self) -> u64 {
        self.shares.as_ref().map_or(self.count, |it| it.free.values().copied().max().unwrap_or(0).min(self.count))
    }

    fn has(&self, indices: &BitSet, count: u64) -> bool {
        let is_free = match &self.shares {
            Some(shares) => indices.len() == 1 && indices.iter().all(|gpu| shares.free.get(&gpu) >= Some(&count)),
            None => indices.is_subset(&self.indices) && (!self.numbered || u64::from(indices.len()) == count),
        };
        is_free && count <= self.count
    }

    fn take(&mut self, indices: &BitSet, count: u64) {
        match &mut self.shares {
            Some(shares) => {
                shares.free.retain(|gpu, free| {
                    *free = free.saturating_sub(if indices.contains(*gpu) { count } else { 0 });
                    indices.contains(*gpu) || !shares.one_gpu
                });
                self.count = shares.sum();
            }
            None if self.numbered => self.withdraw(indices),
            None => self.count = self.count.saturating_sub(count),
        }
    }

    /// These devices are not free any more.
    fn withdraw(&mut self, indices: &BitSet) {
        if let Some(shares) = &mut self.shares {
            shares.free.retain(|gpu, _| !indices.contains(*gpu));
            self.count = shares.sum();
        } else if self.numbered {
            self.indices.subtract(indices);
            self.count = self.indices.len().into();
        }
    }
}

impl GpuShares {
    /// The allocated part of a GPU, in millionths. `None`: the parts do not spread.
    pub fn load_ppm(&self, gpu: u32) -> Option<u64> {
        let (all, free) = (u128::from(*self.spread_over.get(&gpu)?), u128::from(*self.free.get(&gpu)?));
        u64::try_from((all.saturating_sub(free) * 1_000_000).checked_div(all)?).ok()
    }

    fn sum(&self) -> u64 {
        self.free.values().fold(0, |sum, count| sum.saturating_add(*count))
    }
}

/// Configured resources of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct NodeTotal {
    /// Sockets, over all boards.
    pub sockets: u32,
    /// Cores of each.
    pub cores_per_socket: u32,
    /// Hardware threads of each core.
    pub threads_per_core: u32,
    /// `sockets * cores_per_socket`: the length of core bitmaps. Core `c` is on socket `c / cores_per_socket`.
    pub cores: u32,
    /// Only in the resources for jobs: named cores that the system keeps. `cores` does not count them.
    pub skipped_cores: BitSet,
    /// Only in the inventory: all cores that the system keeps. A job with a lower `--core-spec` gets some of them.
    pub system_cores: BitSet,
    /// Only in the inventory: the cores of `RestrictedCoresPerGPU`, by the number of their GPU.
    pub gpu_cores: BTreeMap<u32, BitSet>,
    /// Processors as Slurm counts them (`CPUs=`): a core stands for `cpus / cores` of them.
    pub cpus: u32,
    /// Memory for jobs, MiB.
    pub mem_mib: u64,
    /// MiB.
    pub tmp_disk_mib: u64,
    /// Devices.
    pub gres: BTreeMap<GresKind, GresFree>,
    /// GRES with `no_consume`, and the most that a job may ask for. They choose nodes, and no job uses them up.
    pub uncounted_gres: BTreeMap<GresKind, u64>,
    /// What gres.conf says about their choice; `None`: nothing.
    pub wiring: Option<Arc<Wiring>>,
}

impl NodeTotal {
    /// CPUs of each core.
    pub fn cpus_per_core(&self) -> u32 {
        self.cpus.checked_div(self.cores).unwrap_or(1).max(1)
    }

    /// The numbers of its cores.
    pub fn core_set(&self) -> BitSet {
        let mut cores = BitSet::first(self.cores + self.skipped_cores.len());
        cores.subtract(&self.skipped_cores);
        cores
    }

    /// Whether this is one of its cores.
    pub fn has_core(&self, core: u32) -> bool {
        core < self.cores + self.skipped_cores.len() && !self.skipped_cores.contains(core)
    }

    /// Sets `each` cores aside for every GPU: the lowest ones near it that no other GPU has.
    pub(crate) fn restrict_cores(&mut self, each: u32) {
        let mut left = self.core_set();
        let pools = self.gres.iter().filter(|(of, _)| of.name == GPU);
        for gpu in pools.flat_map(|(_, pool)| pool.indices.iter()) {
            let near = self.wiring.as_ref().and_then(|wiring| wiring.cores(GPU, gpu));
            let cores: BitSet = near.unwrap_or(&left).common(&left).iter().take(each as usize).collect();
            left.subtract(&cores);
            self.gpu_cores.insert(gpu, cores);
        }
    }

    /// The cores that only jobs with a GPU get.
    pub fn restricted_cores(&self) -> BitSet {
        self.gpu_cores.values().flat_map(BitSet::iter).collect()
    }

    /// Whether jobs can get parts of its GPUs.
    pub fn shares_gpus(&self) -> bool {
        self.gres.values().any(|pool| pool.shares.is_some())
    }

    /// All resources, as free ones.
    pub fn free(&self) -> NodeFree {
        NodeFree { cores: self.core_set(), mem_mib: self.mem_mib, gres: self.gres.clone() }
    }
}

/// Free resources of a node. An attempt takes its part when it is placed, and returns it when
/// it is released or proven dead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeFree {
    /// Free cores.
    pub cores: BitSet,
    /// Free memory, MiB. Used only if memory is allocated (`Settings::memory_consumable`).
    pub mem_mib: u64,
    /// Free devices.
    pub gres: BTreeMap<GresKind, GresFree>,
}

/// Why an allocation does not fit on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misfit {
    /// A core is allocated, or does not exist.
    Cores,
    /// Not enough memory is free.
    Memory,
    /// A device is allocated, or does not exist.
    Gres,
}

impl NodeFree {
    /// Whether `allocation` fits.
    pub fn fits(&self, allocation: &NodeAllocation, memory_counts: bool) -> Result<(), Misfit> {
        if !BitSet::from_bytes(&allocation.cores).is_subset(&self.cores) {
            return Err(Misfit::Cores);
        }
        if memory_counts && allocation.mem_mib > self.mem_mib {
            return Err(Misfit::Memory);
        }
        let mut rest = Cow::Borrowed(self);
        for (later, gres) in allocation.gres.iter().enumerate().rev() {
            let indices = BitSet::from_bytes(&gres.indices);
            rest.gres.get(&gres_kind(gres)).filter(|free| free.has(&indices, gres.count)).ok_or(Misfit::Gres)?;
            if later != 0 {
                rest.to_mut().take_gres(gres);
            }
        }
        Ok(())
    }

    /// Subtracts the allocation even if it no longer fits, for example after the node was reconfigured with fewer CPUs.
    pub fn take(&mut self, allocation: &NodeAllocation) {
        self.cores.subtract(&BitSet::from_bytes(&allocation.cores));
        self.mem_mib = self.mem_mib.saturating_sub(allocation.mem_mib);
        allocation.gres.iter().for_each(|gres| self.take_gres(gres));
    }

    /// The same for devices of one kind. A number means the same device under all types, and for a GPU and its parts.
    pub fn take_gres(&mut self, gres: &GresAllocation) {
        let (indices, is_gpu) = (BitSet::from_bytes(&gres.indices), |name: &str| name == GPU || is_part_of_gpu(name));
        for (of, pool) in &mut self.gres {
            if of.name == gres.name && of.kind == gres.r#type {
                pool.take(&indices, gres.count);
            } else if of.name == gres.name || (is_gpu(&of.name) && is_gpu(&gres.name)) {
                pool.withdraw(&indices);
            }
        }
    }

    /// Counts these cores as free, if the node has them: it may have been reconfigured with fewer.
    pub fn open(&mut self, cores: &BitSet, total: &NodeTotal) {
        cores.iter().filter(|core| total.has_core(*core)).for_each(|core| self.cores.insert(core));
    }

    /// The resources of an allocation, as free ones for its steps.
    pub fn within(allocation: &NodeAllocation) -> Self {
        let devices = |gres: &GresAllocation| {
            let indices = BitSet::from_bytes(&gres.indices);
            let first = indices.iter().next();
            let pool = match first {
                None => GresFree { count: gres.count, ..GresFree::default() },
                Some(gpu) if is_part_of_gpu(&gres.name) => {
                    GresFree::of_shares(GpuShares { free: [(gpu, gres.count)].into(), ..GpuShares::default() })
                }
                Some(_) => GresFree::of_devices(indices),
            };
            (gres_kind(gres), pool)
        };
        let gres = allocation.gres.iter().map(devices).collect();
        Self { cores: BitSet::from_bytes(&allocation.cores), mem_mib: allocation.mem_mib, gres }
    }

    /// Gives its types of devices the order that they have on this node.
    #[must_use]
    pub fn ranked_as(mut self, total: &NodeTotal) -> Self {
        for (of, pool) in &mut self.gres {
            pool.rank = total.gres.get(of).map_or(0, |pool| pool.rank);
        }
        self
    }

    /// The part of `total` that is free beside `allocations`.
    pub fn beside<'a>(total: &NodeTotal, allocations: impl IntoIterator<Item = &'a NodeAllocation>) -> Self {
        let mut free = total.free();
        for allocation in allocations {
            free.take(allocation);
        }
        free
    }
}

/// The kind of the allocated devices.
pub fn gres_kind(allocation: &GresAllocation) -> GresKind {
    GresKind { name: allocation.name.clone(), kind: allocation.r#type.clone() }
}

/// How many devices of a kind an allocation has.
pub fn devices_in(allocation: &NodeAllocation, kind: &GresKind) -> u32 {
    let same = allocation.gres.iter().filter(|gres| gres.name == kind.name && gres.r#type == kind.kind);
    u32::try_from(same.map(|gres| gres.count).sum::<u64>()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_fits_only_beside_others() {
        let total = NodeTotal { cores: 4, cpus: 4, mem_mib: 100, ..NodeTotal::default() };
        let allocation = NodeAllocation { cores: vec![0b0011].into(), mem_mib: 60, ..NodeAllocation::default() };
        let free = NodeFree::beside(&total, [&allocation]);
        assert_eq!(free.fits(&allocation, true), Err(Misfit::Cores));
        let other = NodeAllocation { cores: vec![0b1100].into(), mem_mib: 60, ..NodeAllocation::default() };
        assert_eq!(free.fits(&other, true), Err(Misfit::Memory));
        assert_eq!(free.fits(&other, false), Ok(()));
        let beyond = NodeAllocation { cores: vec![0b1_0000].into(), ..NodeAllocation::default() };
        assert_eq!(free.fits(&beyond, true), Err(Misfit::Cores));
    }
}
