//! Requests for devices (`gres:gpu:a100:2`), and their allocation from the free ones of a node.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use muster_dialect::tres::{GPU, GresError, GresRequest};
use muster_proto::durable::GresAllocation;

use crate::resources::{BitSet, GresFree, GresKind, NodeFree, NodeTotal, Wiring};

/// Reads a list like `gres:gpu:a100:2,shard:1`. A count of 0 requests nothing.
pub(crate) fn parse(text: &str) -> Result<Vec<GresRequest>, GresError> {
    let requests = GresRequest::parse_list(text)?;
    Ok(requests.into_iter().filter(|request| request.count > 0).collect())
}

/// The same without the names in `uncounted`, which nothing allocates.
pub(crate) fn parse_counted(text: &str, uncounted: &BTreeSet<String>) -> Result<Vec<GresRequest>, GresError> {
    let mut requests = parse(text)?;
    requests.retain(|request| !uncounted.contains(&request.name));
    Ok(requests)
}

/// Whether a node has enough of a GRES with `no_consume`.
pub(crate) fn offers_uncounted(total: &NodeTotal, request: &GresRequest) -> bool {
    total.uncounted_gres.iter().any(|(of, count)| matches(request, &of.name, &of.kind) && *count >= request.count)
}

/// Number of GPUs in an allocation.
pub(crate) fn allocated_gpus(allocations: &[GresAllocation]) -> u64 {
    allocations.iter().filter(|allocation| allocation.name == GPU).map(|allocation| allocation.count).sum()
}

fn matches(request: &GresRequest, name: &str, kind: &str) -> bool {
    request.name == name && request.kind.as_ref().is_none_or(|wanted| wanted == kind)
}

/// How many devices that match the request are free.
pub(crate) fn available(request: &GresRequest, free: &NodeFree) -> u64 {
    let pools = free.gres.iter().filter(|(of, _)| matches(request, &of.name, &of.kind));
    pools.fold(0, |sum, (_, pool)| match pool.shares {
        Some(_) => sum.max(pool.available()),
        None => sum.saturating_add(pool.count),
    })
}

/// What makes one free device better than another.
#[derive(Clone, Copy, Default)]
pub(crate) struct Preference<'a> {
    /// `None`: the lowest numbers come first.
    pub(crate) wiring: Option<&'a Wiring>,
    /// So many free cores should be near the devices.
    pub(crate) cores: u32,
}

impl Preference<'_> {
    /// `count` of the devices `open`: those with free cores near them, then those with most links between them.
    fn choose(&self, name: &str, mut open: BitSet, count: usize, free_cores: &BitSet) -> BitSet {
        // Without wiring of their own, all rank alike. Ranking thousands of units, as of `scratch:4K`, takes minutes.
        let is_wired = |wiring: &Wiring| open.iter().any(|index| wiring.device(name, index).is_some());
        let Some(wiring) = self.wiring.filter(|wiring| open.len() as usize > count && is_wired(wiring)) else {
            return open.iter().take(count).collect();
        };
        let (mut chosen, mut covered) = (BitSet::default(), BitSet::default());
        let near = |index| wiring.cores(name, index).unwrap_or(free_cores).common(free_cores);
        for _ in 0..count {
            let rank = |index: &u32| {
                let (mut cores, device) = (near(*index), wiring.device(name, *index));
                let link =
                    |other: u32| device.and_then(|it| it.links.get(other as usize)).map_or(0, |it| u64::from(*it));
                let links = match chosen.is_empty() && count > 1 {
                    true => open.iter().map(link).max().unwrap_or(0),
                    false => chosen.iter().map(link).sum(),
                };
                let has_core = cores.len().min(self.cores) != 0;
                let socket = self.socket_rank(&cores, &covered);
                cores.add(&covered);
                (has_core, cores.len().min(self.cores), links, socket, Reverse(*index))
            };
            let Some(best) = open.iter().max_by_key(rank) else { break };
            covered.add(&near(best));
            chosen.insert(best);
            open.remove(best);
        }
        chosen
    }

    /// Higher is better for a device with these `near` free cores: beside the earlier devices, or else with the most cores.
    fn socket_rank(&self, near: &BitSet, of_earlier: &BitSet) -> Option<(bool, u32, Reverse<Option<u32>>)> {
        let counts = self.cores != 0 && self.wiring?.ranks_sockets;
        counts.then(|| (near.intersects(of_earlier), near.len(), Reverse(near.iter().next())))
    }
}

/// Takes devices out of `free`. Each request comes with its number of devices. Requests for the same kind mean the same
/// devices (`--gpus-per-node=2 --gpus-per-task=1`), so the highest number counts.
pub(crate) fn take(
    mut requests: Vec<(&GresRequest, u64)>,
    free: &mut NodeFree,
    preference: Preference<'_>,
) -> Option<Vec<GresAllocation>> {
    let mut taken: Vec<GresAllocation> = Vec::new();
    // A request for any type is also served by the devices of a certain type.
    requests.sort_by_key(|(request, count)| (request.kind.is_none(), Reverse(*count)));
    for (request, count) in requests {
        let has = taken.iter().filter(|it| matches(request, &it.name, &it.r#type)).map(|it| it.count);
        let mut missing = count.saturating_sub(has.sum());
        while missing > 0 {
            let pools = free.gres.iter().filter(|(of, _)| matches(request, &of.name, &of.kind));
            let parts =
                pools.filter_map(|(of, pool)| Some((pool, part_of(of, pool, missing, &free.cores, preference)?)));
            let (_, part) = parts.min_by_key(|(pool, part)| (load_of(pool, part), pool.rank))?;
            free.take_gres(&part);
            missing -= part.count;
            taken.push(part);
        }
    }
    Some(taken)
}

/// Up to `count` of one pool. Parts of a GPU come from one that has all of them: the least loaded if they spread, else the fullest.
fn part_of(
    of: &GresKind,
    pool: &GresFree,
    count: u64,
    cores: &BitSet,
    preference: Preference<'_>,
) -> Option<GresAllocation> {
    let Some(shares) = &pool.shares else {
        let count = Some(count.min(pool.count)).filter(|count| *count != 0)?;
        let indices = pool.numbered.then(|| preference.choose(&of.name, pool.indices.clone(), count as usize, cores));
        return Some(allocation(of, &indices.unwrap_or_default(), count));
    };
    let is_far = |gpu| {
        preference.wiring.and_then(|it| it.cores(GPU, gpu)).is_some_and(|it| it.common(cores).len() < preference.cores)
    };
    let enough = shares.free.iter().filter(|(_, free)| pool.count.min(**free) >= count);
    let socket = |gpu| preference.socket_rank(&preference.wiring?.cores(GPU, gpu)?.common(cores), &BitSet::default());
    let (gpu, _) = enough.min_by_key(|(gpu, free)| {
        (is_far(**gpu), shares.load_ppm(**gpu), shares.ranks.get(gpu), Reverse(socket(**gpu)), **free)
    })?;
    Some(allocation(of, &BitSet::from_iter([*gpu]), count))
}

/// The load of the GPU that `part` comes from, if its parts spread.
fn load_of(pool: &GresFree, part: &GresAllocation) -> Option<u64> {
    pool.shares.as_ref()?.load_ppm(BitSet::from_bytes(&part.indices).iter().next()?)
}

/// The whole devices that are left, for an exclusive job.
pub(crate) fn rest(free: &NodeFree, wiring: Option<&Wiring>) -> impl Iterator<Item = GresAllocation> {
    let is_explicit = move |of: &GresKind| wiring.is_some_and(|wiring| wiring.explicit.contains(&of.name));
    let pools = free.gres.iter().filter(move |(of, pool)| pool.count > 0 && pool.shares.is_none() && !is_explicit(of));
    pools.map(|(of, pool)| allocation(of, &pool.indices, pool.count))
}

fn allocation(of: &GresKind, indices: &BitSet, count: u64) -> GresAllocation {
    GresAllocation { name: of.name.clone(), r#type: of.kind.clone(), indices: indices.to_bytes().into(), count }
}

/// The cores near each of these devices, as far as they are known.
pub(crate) fn near_cores<'a>(taken: &[GresAllocation], wiring: Option<&'a Wiring>) -> Vec<&'a BitSet> {
    let (Some(wiring), mut near) = (wiring, Vec::new()) else { return Vec::new() };
    for gres in taken {
        near.extend(BitSet::from_bytes(&gres.indices).iter().filter_map(|index| wiring.cores(&gres.name, index)));
    }
    near
}

/// Merges entries of the same kind, as rows store them.
pub(crate) fn merge(allocations: Vec<GresAllocation>) -> Vec<GresAllocation> {
    let mut merged: Vec<GresAllocation> = Vec::new();
    for allocation in allocations {
        match merged.iter_mut().find(|m| m.name == allocation.name && m.r#type == allocation.r#type) {
            Some(same) => {
                let mut indices = BitSet::from_bytes(&same.indices);
                indices.add(&BitSet::from_bytes(&allocation.indices));
                same.indices = indices.to_bytes().into();
                same.count = same.count.saturating_add(allocation.count);
            }
            None => merged.push(allocation),
        }
    }
    merged.sort_by(|a, b| (&a.name, &a.r#type).cmp(&(&b.name, &b.r#type)));
    merged
}

#[cfg(test)]
mod tests {
    use super::*;

    /// GPUs 1 to 3 of a type are free, and one of another type.
    fn free() -> NodeFree {
        let mut indices = BitSet::first(4);
        indices.remove(0);
        let pool = GresFree::of_devices;
        let of = |kind: &str| GresKind { name: GPU.into(), kind: kind.into() };
        NodeFree {
            gres: [(of("a100"), pool(indices)), (of("v100"), pool(BitSet::first(1)))].into(),
            ..NodeFree::default()
        }
    }

    fn taken(asked: &[(&str, u64)]) -> Option<Vec<(String, Vec<u32>)>> {
        let requests: Vec<GresRequest> = asked.iter().flat_map(|(text, _)| parse(text).unwrap()).collect();
        let requests = requests.iter().zip(asked.iter().map(|(_, count)| *count)).collect();
        let allocations = merge(take(requests, &mut free(), Preference::default())?);
        Some(allocations.into_iter().map(|it| (it.r#type, BitSet::from_bytes(&it.indices).iter().collect())).collect())
    }

    #[test]
    fn the_lowest_free_devices_are_taken() {
        assert_eq!(taken(&[("gpu", 2)]), Some(vec![("a100".into(), vec![1, 2])]));
        assert_eq!(taken(&[("gpu:v100", 1)]), Some(vec![("v100".into(), vec![0])]));
        assert_eq!(taken(&[("gpu", 5)]), None);
        assert_eq!(available(&parse("gpu").unwrap()[0], &free()), 4);
        assert_eq!(parse("gpu:0"), Ok(vec![]));
    }

    #[test]
    fn thousands_of_units_without_wiring_are_taken_in_order_on_a_node_with_wiring() {
        let preference = Preference { wiring: Some(&Wiring::default()), cores: 1 };
        let chosen = preference.choose("scratch", BitSet::first(4096), 4000, &BitSet::first(4));
        assert_eq!(chosen, BitSet::first(4000));
    }

    #[test]
    fn two_requests_for_the_same_devices_are_one() {
        assert_eq!(taken(&[("gpu", 2), ("gpu", 1)]), Some(vec![("a100".into(), vec![1, 2])]));
        let mixed = Some(vec![("a100".into(), vec![1]), ("v100".into(), vec![0])]);
        assert_eq!(taken(&[("gpu", 2), ("gpu:v100", 1)]), mixed);
    }
}
