//! The devices that a node gives out: those of `Gres=` in slurm.conf, as far as the node has found them.
//!
//! A name that the node does not report counts as configured. Sources: gres.conf(5), and Slurm's GRES guide.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::conf::NodeGres;
use muster_dialect::tres::{GPU, MPS, is_part_of_gpu};
use muster_proto::durable::{Device, GresFound};

use crate::resources::{BitSet, DeviceWiring, GpuShares, GresFree, GresKind, NodeTotal, Wiring};

/// Devices of one kind on one node that are numbered.
const DEVICES_MAX: u32 = 4_096;

type Pools = BTreeMap<GresKind, GresFree>;

/// GRES with `no_consume` are left out, as nothing counts them.
pub(super) fn pools(configured: &[NodeGres], found: &[GresFound]) -> Pools {
    let mut by_name: BTreeMap<&str, Vec<&NodeGres>> = BTreeMap::new();
    for gres in configured.iter().filter(|gres| !gres.no_consume) {
        by_name.entry(&gres.name).or_default().push(gres);
    }
    let mut pools = Pools::new();
    // "gpu" is sorted before the names of its parts.
    for (name, list) in by_name {
        match found.iter().find(|found| found.name == name) {
            found if is_part_of_gpu(name) => list.iter().for_each(|gres| add_shares(&mut pools, gres, found)),
            Some(found) if !found.devices.is_empty() => add_devices(&mut pools, list, &found.devices),
            found => add_counts(&mut pools, &list, found.map_or(u64::MAX, |found| found.count)),
        }
    }
    pools
}

/// How the site chooses among the free devices of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DeviceChoice {
    /// Types are taken in the order of `Gres=`, and devices of one type by their sockets. Otherwise names and indexes decide.
    pub is_ranked: bool,
    /// `LL_SHARED_GRES`
    pub spreads_shares: bool,
}

impl DeviceChoice {
    pub(super) fn apply(self, configured: &[NodeGres], total: &mut NodeTotal) {
        if !self.is_ranked {
            return;
        }
        let mut gpu_ranks = BTreeMap::new();
        // "gpu" is sorted before the names of its parts.
        for (of, pool) in &mut total.gres {
            let mut of_name = configured.iter().filter(|gres| gres.name == of.name);
            pool.rank = of_name.position(|gres| kind_of(gres) == *of).unwrap_or(0) as u32;
            if of.name == GPU && pool.rank != 0 {
                gpu_ranks.extend(pool.indices.iter().map(|gpu| (gpu, pool.rank)));
            }
            if let Some(shares) = &mut pool.shares {
                shares.ranks.clone_from(&gpu_ranks);
                shares.spread_over = if self.spreads_shares { shares.free.clone() } else { BTreeMap::new() };
            }
        }
        if let Some(wiring) = &mut total.wiring {
            Arc::make_mut(wiring).ranks_sockets = true;
        }
    }
}

/// The GRES with `no_consume`. GPUs and others with device files are left out, because a job would not get their files.
pub(super) fn uncounted(configured: &[NodeGres], found: &[GresFound]) -> BTreeMap<GresKind, u64> {
    let has_files = |name: &str| {
        name == GPU || is_part_of_gpu(name) || found.iter().any(|it| it.name == name && !it.devices.is_empty())
    };
    let listed = configured.iter().filter(|gres| gres.no_consume && !has_files(&gres.name));
    listed.map(|gres| (kind_of(gres), gres.count)).collect()
}

fn kind_of(gres: &NodeGres) -> GresKind {
    GresKind { name: gres.name.clone(), kind: gres.kind.clone().unwrap_or_default() }
}

/// Numbers run over all types of the name. `left`: what the node has of them together.
fn add_counts(pools: &mut Pools, list: &[&NodeGres], mut left: u64) {
    let mut next = 0;
    for gres in list {
        let (pool, count) = (pools.entry(kind_of(gres)).or_default(), gres.count.min(left));
        left -= count;
        pool.count += count;
        pool.numbered = pool.count <= u64::from(DEVICES_MAX);
        if pool.numbered {
            (next..next + count as u32).for_each(|index| pool.indices.insert(index));
            next += count as u32;
        }
    }
}

/// A configured type is a part of the device's type. A device belongs to the longest one: `a100_3g.20gb`, not `a100`.
fn add_devices(pools: &mut Pools, mut list: Vec<&NodeGres>, devices: &[Device]) {
    list.sort_by_key(|gres| Reverse(gres.kind.as_ref().map_or(0, String::len)));
    let mut used = BitSet::default();
    for gres in list {
        let kind = kind_of(gres);
        let part = kind.kind.to_ascii_lowercase();
        let is_meant =
            |device: &&Device| device.r#type.is_empty() || device.r#type.to_ascii_lowercase().contains(&part);
        let open =
            devices.iter().filter(is_meant).map(|it| it.index).filter(|at| *at < DEVICES_MAX && !used.contains(*at));
        let mut indices: BitSet = open.take(usize::try_from(gres.count).unwrap_or(usize::MAX)).collect();
        used.add(&indices);
        let pool = pools.entry(kind).or_default();
        indices.add(&pool.indices);
        *pool = GresFree::of_devices(indices);
    }
}

/// Parts lie evenly on the GPUs, unless gres.conf gives the count of each.
fn add_shares(pools: &mut Pools, gres: &NodeGres, found: Option<&GresFound>) {
    let of_type = pools.get(&GresKind { name: GPU.to_owned(), ..kind_of(gres) }).map(|pool| pool.indices.clone());
    let all = pools.iter().filter(|(of, _)| of.name == GPU).flat_map(|(_, pool)| pool.indices.iter());
    let gpus = of_type.unwrap_or_else(|| all.collect());
    let listed = found.map_or(&[][..], |found| &found.devices);
    let mut left = found.filter(|_| listed.is_empty()).map_or(gres.count, |found| found.count.min(gres.count));
    let share = |(gpu, gpus_left): (u32, u32)| {
        let own = listed.iter().find(|device| device.index == gpu).map_or(0, |device| device.shares);
        let count = if listed.is_empty() { left / u64::from(gpus_left) } else { own.min(left) };
        left -= count;
        (gpu, count)
    };
    let free = gpus.iter().zip((1..=gpus.len()).rev()).map(share).collect();
    let one_gpu = found.map_or(gres.name == MPS, |found| found.one_sharing);
    pools.insert(kind_of(gres), GresFree::of_shares(GpuShares { free, one_gpu, ..GpuShares::default() }));
}

/// `None`: any core serves each device, and all devices are alike.
pub(super) fn wiring(found: &[GresFound]) -> Option<Arc<Wiring>> {
    let mut wiring = Wiring::default();
    for gres in found {
        wiring.explicit.extend(gres.explicit.then(|| gres.name.clone()));
        for device in gres.devices.iter().filter(|device| !device.cores.is_empty() || !device.links.is_empty()) {
            let own = DeviceWiring { cores: BitSet::from_bytes(&device.cores), links: device.links.clone() };
            wiring.devices.entry(gres.name.clone()).or_default().insert(device.index, own);
        }
    }
    (wiring != Wiring::default()).then(|| Arc::new(wiring))
}
