//! `Gres` and `GresUsed` of a node.

use std::collections::BTreeMap;

use muster_dialect::conf::NodeGres;
use muster_dialect::jobid::print_ids;
use muster_model::cluster::Node;
use muster_model::resources::{BitSet, GresFree, GresKind, gres_kind};
use muster_proto::durable::GresAllocation;

/// `gpu:a100:2(S:0-1)`: with the sockets near the devices, if these are known.
pub(super) fn configured(node: &Node) -> String {
    let item = |gres: &NodeGres| match sockets(node, gres).filter(|sockets| !sockets.is_empty()) {
        Some(sockets) => format!("{gres}(S:{})", ranges(&sockets)),
        None => gres.to_string(),
    };
    node.line.gres.iter().map(item).collect::<Vec<_>>().join(",")
}

fn sockets(node: &Node, gres: &NodeGres) -> Option<BitSet> {
    let (total, wiring) = (node.total(), node.total().wiring.as_ref()?);
    let pool = total.gres.get(&GresKind { name: gres.name.clone(), kind: gres.kind.clone().unwrap_or_default() })?;
    let devices = pool.indices.iter().chain(pool.shares.iter().flat_map(|shares| shares.free.keys().copied()));
    let cores = devices.filter_map(|index| wiring.cores(&gres.name, index)).flat_map(BitSet::iter);
    Some(cores.filter(|core| *core < total.cores).map(|core| core / total.cores_per_socket.max(1)).collect())
}

/// `gpu:a100:1(IDX:0)`. In the order of `Gres`. What is only counted has no indices.
pub(super) fn used(node: &Node) -> String {
    let item = |(of, pool): (&GresKind, &GresFree)| {
        let all = node.allocations.values().flat_map(|it| &it.gres);
        let held = all.clone().filter(|gres| gres_kind(gres) == *of);
        let (mut count, mut indices) = (held.clone().map(|gres| gres.count).sum(), BitSet::default());
        if pool.numbered {
            // A device may have been removed since its job started, or have got another type.
            let of_name = all.filter(|gres| gres.name == of.name).map(|gres| BitSet::from_bytes(&gres.indices));
            of_name.for_each(|held| indices.add(&held.iter().filter(|index| pool.indices.contains(*index)).collect()));
            count = u64::from(indices.len());
        }
        if let Some(shares) = &pool.shares {
            let parts = parts_of_gpus(&shares.free, held);
            return format!("{}:{count}({parts})", [&of.name[..], &of.kind].join(":").trim_end_matches(':'));
        }
        let indices = if indices.is_empty() { "N/A".to_owned() } else { ranges(&indices) };
        match of.kind.as_str() {
            "" if pool.indices.is_empty() => format!("{}:{count}", of.name),
            "" => format!("{}:{count}(IDX:{indices})", of.name),
            kind => format!("{}:{kind}:{count}(IDX:{indices})", of.name),
        }
    };
    let place = |of: &GresKind| {
        node.line.gres.iter().position(|it| it.name == of.name && it.kind.as_deref().unwrap_or_default() == of.kind)
    };
    let mut all: Vec<_> = node.total().gres.iter().collect();
    all.sort_by_key(|(of, _)| place(of));
    all.into_iter().map(item).collect::<Vec<_>>().join(",")
}

/// `2/4,0/4`: what is held of each GPU, and what it has. `parts`: those of `shard` or `mps`, by GPU.
pub(super) fn parts_of_gpus<'a>(
    parts: &BTreeMap<u32, u64>,
    held: impl Iterator<Item = &'a GresAllocation> + Clone,
) -> String {
    let part = |(gpu, all): (&u32, &u64)| {
        let of_gpu = held.clone().filter(|it| BitSet::from_bytes(&it.indices).contains(*gpu));
        format!("{}/{all}", of_gpu.map(|it| it.count).sum::<u64>())
    };
    parts.iter().map(part).collect::<Vec<_>>().join(",")
}

fn ranges(numbers: &BitSet) -> String {
    print_ids(&numbers.iter().collect::<Vec<_>>(), 0)
}
