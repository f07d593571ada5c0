//! Resources of a node, and the free part of them: core bitmaps, memory and devices.
//!
//! The scheduler plans with these types and apply checks with them, so "free" means the same to both.

use std::collections::BTreeMap;

use muster_proto::durable::{GresAllocation, NodeAllocation};

/// A set of small numbers, such as cores or devices. Number `i` is bit `i % 8` of byte `i / 8`, as in durable rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct BitSet {
    words: Vec<u64>,
}

impl BitSet {
    /// The numbers `0..count`.
    pub fn first(count: u32) -> Self {
        let rest = Some((1 << (count % 64)) - 1).filter(|bits| *bits != 0);
        Self { words: std::iter::repeat_n(u64::MAX, count as usize / 64).chain(rest).collect() }
    }

    /// From the bytes of a durable row.
    pub fn from_bytes(bytes: &[u8]) -> Self {
        let words = bytes.chunks(8).map(|chunk| {
            let mut word = [0u8; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            u64::from_le_bytes(word)
        });
        let mut set = Self { words: words.collect() };
        set.trim();
        set
    }

    /// In canonical form: without zero bytes at the end.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes: Vec<u8> = self.words.iter().flat_map(|word| word.to_le_bytes()).collect();
        while bytes.last() == Some(&0) {
            bytes.pop();
        }
        bytes
    }

    /// Adds `bit`.
    pub fn insert(&mut self, bit: u32) {
        let word = (bit / 64) as usize;
        if self.words.len() <= word {
            self.words.resize(word + 1, 0);
        }
        self.words[word] |= 1 << (bit % 64);
    }

    /// Removes `bit`.
    pub fn remove(&mut self, bit: u32) {
        if let Some(word) = self.words.get_mut((bit / 64) as usize) {
            *word &= !(1 << (bit % 64));
        }
        self.trim();
    }

    /// Whether `bit` is in the set.
    pub fn contains(&self, bit: u32) -> bool {
        self.words.get((bit / 64) as usize).is_some_and(|word| word & (1 << (bit % 64)) != 0)
    }

    /// How many numbers are in the set.
    pub fn len(&self) -> u32 {
        self.words.iter().map(|word| word.count_ones()).sum()
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// Ascending.
    pub fn iter(&self) -> impl Iterator<Item = u32> + '_ {
        self.words.iter().enumerate().flat_map(|(at, word)| {
            let base = at as u32 * 64;
            (0..64).filter(move |bit| word & (1 << bit) != 0).map(move |bit| base + bit)
        })
    }

    /// Whether all of `self` is in `other`.
    pub fn is_subset(&self, other: &BitSet) -> bool {
        self.words.iter().enumerate().all(|(at, word)| word & !other.word(at) == 0)
    }

    /// Whether they have a common number.
    pub fn intersects(&self, other: &BitSet) -> bool {
        self.words.iter().enumerate().any(|(at, word)| word & other.word(at) != 0)
    }

    /// Adds all of `other`.
    pub fn add(&mut self, other: &BitSet) {
        if self.words.len() < other.words.len() {
            self.words.resize(other.words.len(), 0);
        }
        for (at, word) in other.words.iter().enumerate() {
            self.words[at] |= word;
        }
    }

    /// Removes all of `other`.
    pub fn subtract(&mut self, other: &BitSet) {
        for (at, word) in self.words.iter_mut().enumerate() {
            *word &= !other.word(at);
        }
        self.trim();
    }

    fn word(&self, at: usize) -> u64 {
        self.words.get(at).copied().unwrap_or(0)
    }

    fn trim(&mut self) {
        while self.words.last() == Some(&0) {
            self.words.pop();
        }
    }
}

impl FromIterator<u32> for BitSet {
    fn from_iter<I: IntoIterator<Item = u32>>(bits: I) -> Self {
        let mut set = Self::default();
        bits.into_iter().for_each(|bit| set.insert(bit));
        set
    }
}

/// A kind of device: a name such as "gpu" and an optional type such as "a100".
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct GresKind {
    /// "gpu"
    pub name: String,
    /// "a100", or empty.
    pub kind: String,
}

/// Devices of one kind: a count, and the numbers of the free ones if they are numbered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GresFree {
    /// Free devices. A number occurs only once among all types of a name.
    pub indices: BitSet,
    /// Free count; equals `indices.len()` for numbered devices.
    pub count: u64,
    /// Whether the devices are numbered (gpu, mps with files), as opposed to a plain count.
    pub numbered: bool,
}

/// Configured resources of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeTotal {
    /// Sockets, over all boards.
    pub sockets: u32,
    /// Cores of each.
    pub cores_per_socket: u32,
    /// Hardware threads of each core.
    pub threads_per_core: u32,
    /// `sockets * cores_per_socket`: the length of core bitmaps. Core `c` is on socket `c / cores_per_socket`.
    pub cores: u32,
    /// Processors as Slurm counts them (`CPUs=`): a core stands for `cpus / cores` of them.
    pub cpus: u32,
    /// Memory for jobs, MiB.
    pub mem_mib: u64,
    /// MiB.
    pub tmp_disk_mib: u64,
    /// Devices.
    pub gres: BTreeMap<GresKind, GresFree>,
}

impl NodeTotal {
    /// CPUs of each core.
    pub fn cpus_per_core(&self) -> u32 {
        self.cpus.checked_div(self.cores).unwrap_or(1).max(1)
    }

    /// All resources, as free ones.
    pub fn free(&self) -> NodeFree {
        NodeFree { cores: BitSet::first(self.cores), mem_mib: self.mem_mib, gres: self.gres.clone() }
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
        let mut asked: BTreeMap<GresKind, GresFree> = BTreeMap::new();
        for gres in &allocation.gres {
            let total = asked.entry(gres_kind(gres)).or_default();
            let indices = BitSet::from_bytes(&gres.indices);
            if total.indices.intersects(&indices) {
                return Err(Misfit::Gres);
            }
            total.indices.add(&indices);
            total.count = total.count.saturating_add(gres.count);
        }
        let fits = asked.iter().all(|(kind, want)| {
            self.gres.get(kind).is_some_and(|free| {
                want.count <= free.count
                    && want.indices.is_subset(&free.indices)
                    && (!free.numbered || u64::from(want.indices.len()) == want.count)
            })
        });
        if fits { Ok(()) } else { Err(Misfit::Gres) }
    }

    /// Subtracts the allocation even if it no longer fits, for example after the node was reconfigured with fewer CPUs.
    pub fn take(&mut self, allocation: &NodeAllocation) {
        self.cores.subtract(&BitSet::from_bytes(&allocation.cores));
        self.mem_mib = self.mem_mib.saturating_sub(allocation.mem_mib);
        for gres in &allocation.gres {
            if let Some(free) = self.gres.get_mut(&gres_kind(gres)) {
                free.indices.subtract(&BitSet::from_bytes(&gres.indices));
                free.count = free.count.saturating_sub(gres.count);
            }
        }
    }

    /// Counts these cores as free, if the node has them: it may have been reconfigured with fewer.
    pub fn open(&mut self, cores: &BitSet, total: &NodeTotal) {
        cores.iter().filter(|core| *core < total.cores).for_each(|core| self.cores.insert(core));
    }

    /// The resources of an allocation, as free ones for its steps.
    pub fn within(allocation: &NodeAllocation) -> Self {
        let devices = |gres: &GresAllocation| {
            let indices = BitSet::from_bytes(&gres.indices);
            (gres_kind(gres), GresFree { numbered: !indices.is_empty(), count: gres.count, indices })
        };
        let gres = allocation.gres.iter().map(devices).collect();
        Self { cores: BitSet::from_bytes(&allocation.cores), mem_mib: allocation.mem_mib, gres }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_canonical() {
        let mut set = BitSet::from_bytes(&[0b101, 0, 0]);
        assert_eq!(set.to_bytes(), vec![0b101]);
        set.insert(70);
        set.remove(70);
        assert_eq!(set.to_bytes(), vec![0b101]);
        assert_eq!(set.iter().collect::<Vec<_>>(), vec![0, 2]);
    }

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
