//! Which of the free cores of a node a job or step gets. The orders are those that Slurm 26.05 shows.

use std::collections::BTreeSet;

use muster_dialect::distribution::{Distribution, Inner, NodeOrder};

use crate::inventory::Select;
use crate::resources::BitSet;

/// How cores are taken from sockets. Within a socket the lowest come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Order {
    /// From the first socket that has enough, else the lowest of the node.
    Block,
    /// So many from each socket in turn.
    Cyclic(u32),
    /// The lowest of the node.
    Lowest,
    /// One socket after the other, and at most so many of each.
    Limited(u32),
}

/// Whether `--distribution` or the site asks for [`Order::Block`].
pub(crate) fn is_block(distribution: &str, select: Select) -> bool {
    match Distribution::parse(distribution).unwrap_or_default() {
        Distribution { nodes: Some(NodeOrder::Plane(_)), .. } => true,
        Distribution { sockets, .. } => sockets.map_or(select.block_cores, |order| order == Inner::Block),
    }
}

/// The cores to choose from.
#[derive(Clone, Copy)]
pub(crate) struct CoreChoice<'a> {
    pub(crate) free: &'a BitSet,
    pub(crate) per_socket: u32,
    pub(crate) order: Order,
    /// A device that must have a near core gets so many, if there are enough for each device.
    pub(crate) per_device: u32,
}

impl CoreChoice<'_> {
    /// `count` cores. Those near the devices come first: `near` has the cores of each. If that is `enforced`, no others
    /// are taken, and each device gets one, which can make them more than `count`. `None`: there are too few.
    pub(crate) fn take(&self, count: u32, near: &[&BitSet], enforced: bool) -> Option<BitSet> {
        let (mut chosen, mut close) = (BitSet::default(), BitSet::default());
        let groups = near.iter().collect::<BTreeSet<_>>().len().max(1);
        let each = (self.per_device as usize).min(count as usize / groups);
        for cores in near.iter().map(|cores| cores.common(self.free)) {
            if enforced && !cores.intersects(&chosen) {
                chosen.insert(cores.iter().next()?);
                cores.iter().take(each).for_each(|core| chosen.insert(core));
            }
            close.add(&cores);
        }
        if !near.is_empty() {
            // The usual order often gives each device a core anyway.
            let usual = self.fill(BitSet::default(), &close, count);
            let serves_all = !enforced || near.iter().all(|cores| cores.intersects(&usual));
            chosen = if serves_all { usual } else { self.fill(chosen, &close, count) };
        }
        if near.is_empty() || !enforced {
            chosen = self.fill(chosen, self.free, count);
        }
        (chosen.len() >= count).then_some(chosen)
    }

    /// Adds cores of `among` until there are `count`, as far as possible.
    fn fill(&self, mut chosen: BitSet, among: &BitSet, count: u32) -> BitSet {
        let mut left = count.saturating_sub(chosen.len()) as usize;
        let socket_of = |core: &u32| core / self.per_socket.max(1);
        let open: Vec<u32> = among.iter().filter(|core| !chosen.contains(*core)).collect();
        let mut sockets: Vec<&[u32]> = open.chunk_by(|a, b| socket_of(a) == socket_of(b)).collect();
        match self.order {
            Order::Block => sockets.sort_by_key(|cores| cores.len() < left),
            Order::Limited(most) => {
                for cores in &mut sockets {
                    let has = chosen.iter().filter(|core| socket_of(core) == socket_of(&cores[0])).count();
                    *cores = &cores[..cores.len().min((most as usize).saturating_sub(has))];
                }
            }
            Order::Cyclic(_) | Order::Lowest => {}
        }
        while left != 0 && !sockets.is_empty() {
            for cores in &mut sockets {
                let most = cores.len().min(left);
                let (taken, rest) = cores.split_at(match self.order {
                    Order::Block | Order::Lowest | Order::Limited(_) => most,
                    Order::Cyclic(each) => most.min(each.max(1) as usize),
                });
                taken.iter().for_each(|core| chosen.insert(*core));
                (*cores, left) = (rest, left - taken.len());
            }
            sockets.retain(|cores| !cores.is_empty());
        }
        chosen
    }
}
