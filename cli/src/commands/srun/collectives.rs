//! The root of the exchange between the MPI servers of a step: joins fences, and passes on requests for the data of a
//! rank. It does no I/O, and does not read the data.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use muster_proto::wire::mpi_message::Body;
use muster_proto::wire::{MpiFence, MpiFetch};

/// A message, and the positions of the nodes that get it.
pub(super) type Delivery = (Vec<u32>, Body);

#[derive(Default)]
pub(super) struct Collectives {
    node_of_rank: Vec<u32>,
    /// By their ranks.
    fences: BTreeMap<Vec<u32>, Fence>,
    /// Not answered yet, by asking node and id.
    fetches: BTreeMap<(u32, u64), MpiFetch>,
    /// Nodes whose server has ended.
    ended: BTreeSet<u32>,
}

struct Fence {
    nodes: BTreeSet<u32>,
    /// Of the nodes that wait. A node may have entered the same fence several times.
    parts: BTreeMap<u32, VecDeque<Bytes>>,
}

impl Collectives {
    pub(super) fn new(node_of_rank: Vec<u32>) -> Self {
        Self { node_of_rank, ..Self::default() }
    }

    pub(super) fn on_fence(&mut self, node: u32, MpiFence { ranks, data, .. }: MpiFence) -> Vec<Delivery> {
        let all = &self.node_of_rank;
        let nodes = || match ranks.is_empty() {
            true => all.iter().copied().collect(),
            false => ranks.iter().filter_map(|rank| all.get(*rank as usize).copied()).collect(),
        };
        let fence =
            self.fences.entry(ranks.clone()).or_insert_with(|| Fence { nodes: nodes(), parts: BTreeMap::new() });
        fence.nodes.insert(node);
        fence.parts.entry(node).or_default().push_back(data);
        self.release(&ranks).into_iter().collect()
    }

    pub(super) fn on_fetch(&mut self, fetch: MpiFetch) -> Vec<Delivery> {
        let node = self.node_of_rank.get(fetch.rank as usize).filter(|node| !self.ended.contains(node));
        let Some(&node) = node else { return vec![failure(fetch)] };
        self.fetches.insert((fetch.asking_node, fetch.id), fetch.clone());
        vec![(vec![node], Body::Fetch(fetch))]
    }

    pub(super) fn on_fetched(&mut self, fetch: MpiFetch) -> Vec<Delivery> {
        let asked = self.fetches.remove(&(fetch.asking_node, fetch.id));
        asked.map(|asked| (vec![asked.asking_node], Body::Fetched(fetch))).into_iter().collect()
    }

    /// Everything that waits for this node fails.
    pub(super) fn on_ended(&mut self, node: u32) -> Vec<Delivery> {
        self.ended.insert(node);
        let lost = self.fetches.extract_if(.., |_, fetch| self.node_of_rank[fetch.rank as usize] == node);
        let mut deliveries: Vec<Delivery> = lost.map(|(_, fetch)| failure(fetch)).collect();
        for ranks in self.fences.keys().cloned().collect::<Vec<_>>() {
            deliveries.extend(std::iter::from_fn(|| self.release(&ranks)));
        }
        deliveries
    }

    /// Answers the nodes that wait in a fence, if it is complete or never will be.
    fn release(&mut self, ranks: &[u32]) -> Option<Delivery> {
        let Fence { nodes, parts } = self.fences.get_mut(ranks)?;
        let failed = self.ended.intersection(nodes).any(|node| !parts.contains_key(node));
        if !failed && parts.len() < nodes.len() {
            return None;
        }
        let waiting = parts.keys().copied().collect();
        let oldest: Vec<Bytes> = parts.values_mut().filter_map(VecDeque::pop_front).collect();
        parts.retain(|_, later| !later.is_empty());
        if parts.is_empty() {
            self.fences.remove(ranks);
        }
        let data = if failed { Bytes::new() } else { oldest.concat().into() };
        Some((waiting, Body::Fence(MpiFence { ranks: ranks.to_vec(), data, failed })))
    }
}

fn failure(fetch: MpiFetch) -> Delivery {
    (vec![fetch.asking_node], Body::Fetched(MpiFetch { failed: true, ..fetch }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fence(ranks: &[u32], data: &'static str) -> MpiFence {
        MpiFence { ranks: ranks.to_vec(), data: data.into(), failed: false }
    }

    #[test]
    fn fences_are_joined_in_order_among_the_nodes_of_their_ranks() {
        let mut root = Collectives::new(vec![0, 1, 2, 2]);
        for part in [fence(&[0, 3], "b"), fence(&[0, 3], "d"), fence(&[], "all")] {
            assert_eq!(root.on_fence(2, part), []);
        }
        assert_eq!(root.on_fence(0, fence(&[0, 3], "a")), [(vec![0, 2], Body::Fence(fence(&[0, 3], "ab")))]);
        assert_eq!(root.on_fence(0, fence(&[0, 3], "c")), [(vec![0, 2], Body::Fence(fence(&[0, 3], "cd")))]);
    }

    #[test]
    fn nothing_waits_for_a_node_that_has_ended() {
        let mut root = Collectives::new(vec![0, 1, 2]);
        let fetch = MpiFetch { rank: 2, asking_node: 1, id: 5, ..MpiFetch::default() };
        let failed = |node| (vec![node], Body::Fence(MpiFence { failed: true, ..MpiFence::default() }));
        assert_eq!(root.on_fetch(fetch.clone()), [(vec![2], Body::Fetch(fetch.clone()))]);
        assert_eq!(root.on_fence(0, fence(&[], "a")), []);
        assert_eq!(root.on_ended(2), [failure(fetch.clone()), failed(0)]);
        assert_eq!(root.on_fence(1, fence(&[], "b")), [failed(1)]);
        assert_eq!(root.on_fetch(fetch.clone()), [failure(fetch)]);
    }
}
