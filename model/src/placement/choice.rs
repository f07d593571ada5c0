//! Narrows the candidates of a job to nodes that go together, before [`layout`] selects among them.
//!
//! In this order: `--prefer`, the lowest weights, one alternative of `[a|b]`, the lowest switch or smallest block, and
//! the counts of `[a*1&b*2]`. Sources: sbatch(1), and Slurm's topology guide.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use crate::inventory::{Inventory, Topology};
use crate::placement::blocks;
use crate::placement::features::Features;
use crate::placement::layout::{self, Candidate, Portions};
use crate::placement::request::ResourceRequest;

/// The nodes by position, with their part of the job; `None`: the candidates are not enough. They are sorted by weight.
pub(crate) fn choose(request: &ResourceRequest, inventory: &Inventory, candidates: &[Candidate]) -> Option<Portions> {
    choose_by(request, inventory, candidates, &|position| (inventory.node(position).weight, 0))
}

/// The same for candidates that are sorted by `rank`: their weight, and an order among nodes of one weight.
pub(crate) fn choose_by(
    request: &ResourceRequest,
    inventory: &Inventory,
    candidates: &[Candidate],
    rank: &dyn Fn(u32) -> (u32, u8),
) -> Option<Portions> {
    let choice = Choice { request, inventory, rank };
    let preferred = request.prefer.as_ref().and_then(|prefer| choice.by_weight(&choice.with(prefer, candidates)));
    preferred.or_else(|| choice.by_weight(candidates))
}

/// Whether any `nodes` suitable nodes can run the job together.
pub(crate) fn takes_any_nodes(request: &ResourceRequest, nodes: u32) -> bool {
    let must_be_close = request.is_divided || (request.topology.is_some() && request.switches != 0);
    takes_any_close_nodes(request, nodes) && (nodes <= 1 || !must_be_close)
}

/// Whether `nodes` of the `suitable` nodes lie in blocks as the job needs, and it has no other condition on the set.
pub(crate) fn fits_blocks(request: &ResourceRequest, nodes: u32, suitable: impl Iterator<Item = u32>) -> bool {
    takes_any_close_nodes(request, nodes) && request.block_rule(nodes).is_some_and(|rule| rule.has_room(suitable))
}

fn takes_any_close_nodes(request: &ResourceRequest, nodes: u32) -> bool {
    request.required.is_empty()
        && request.node_counts.is_empty()
        && !request.contiguous
        && request.constraint.counts.is_empty()
        && (nodes <= 1 || !request.constraint.is_about_sets())
}

struct Choice<'a> {
    request: &'a ResourceRequest,
    inventory: &'a Inventory,
    rank: &'a dyn Fn(u32) -> (u32, u8),
}

impl Choice<'_> {
    /// `of_features` by position. It is called once for each node type.
    fn by_type<T: Copy>(&self, of_features: impl Fn(&[String]) -> T) -> impl FnMut(u32) -> T {
        let mut known = BTreeMap::new();
        move |position| {
            let entry = known.entry(self.inventory.node(position).node_type);
            *entry.or_insert_with(|| of_features(&self.inventory.node_type(position).features))
        }
    }

    fn with(&self, features: &Features, candidates: &[Candidate]) -> Vec<Candidate> {
        let mut matches = self.by_type(|has| features.matches(has));
        candidates.iter().copied().filter(|(position, _)| matches(*position)).collect()
    }

    fn is_required(&self, position: u32) -> bool {
        self.request.required.binary_search(&position).is_ok()
    }

    /// Uses the nodes with the lowest weight, and adds heavier ones only if necessary.
    fn by_weight(&self, candidates: &[Candidate]) -> Option<Portions> {
        if !self.request.required.is_empty() || self.request.contiguous {
            return self.by_alternative(candidates);
        }
        let weight = |at: usize| (self.rank)(candidates[at].0);
        let mut ends = (1..=candidates.len()).filter(|&end| end == candidates.len() || weight(end) != weight(end - 1));
        ends.find_map(|end| self.by_alternative(&candidates[..end]))
    }

    fn by_alternative(&self, candidates: &[Candidate]) -> Option<Portions> {
        match &self.request.constraint.alternatives[..] {
            [] if self.request.constraint.sets.len() > 1 => self.by_feature_set(candidates),
            [] => self.by_topology(candidates),
            alternatives => alternatives.iter().find_map(|it| self.by_topology(&self.with(it, candidates))),
        }
    }

    fn by_feature_set(&self, candidates: &[Candidate]) -> Option<Portions> {
        self.request.constraint.sets.iter().find_map(|set| {
            let gets = |(position, _): &Candidate| self.request.gets_features(set, self.inventory.node_type(*position));
            self.by_topology(&candidates.iter().copied().filter(gets).collect::<Vec<_>>())
        })
    }

    fn by_topology(&self, candidates: &[Candidate]) -> Option<Portions> {
        if let Some(topology) =
            self.request.topology.as_ref().filter(|it| it.has_block_rules() && self.request.max_nodes > 1)
        {
            let select = |request: &ResourceRequest, nodes: &[Candidate]| {
                Choice { request, inventory: self.inventory, rank: self.rank }.by_counts(nodes)
            };
            return blocks::choose(self.request, &topology.block_sizes, candidates, &select);
        }
        let anywhere = self.by_counts(candidates)?;
        let Some(topology) = self.request.topology.as_ref().filter(|_| anywhere.len() > 1) else {
            return Some(anywhere);
        };
        // A range of nodes gets as many as it would get without a topology, if that is possible.
        let least = self.request.min_nodes as usize;
        let most = self.close_together(topology, candidates, anywhere.len(), anywhere.len());
        most.or_else(|| {
            (least < anywhere.len()).then(|| self.close_together(topology, candidates, least, anywhere.len()))?
        })
    }

    /// At least `least` nodes below the lowest possible switch. Of several, the one with the fewest candidates is taken,
    /// so that larger gaps stay; with `Dragonfly` the first one.
    /// `size`: the number of nodes that decides the size of the job's block.
    fn close_together(
        &self,
        topology: &Topology,
        candidates: &[Candidate],
        least: usize,
        size: usize,
    ) -> Option<Portions> {
        let mut by_leaf: BTreeMap<usize, Vec<Candidate>> = BTreeMap::new();
        candidates.iter().for_each(|it| by_leaf.entry(topology.leaf_of[it.0 as usize]).or_default().push(*it));
        let top = topology.block_sizes.iter().position(|block| *block as usize >= size);
        topology.levels.iter().take(top.map_or(usize::MAX, |top| top + 1)).find_map(|level| {
            let groups = level.iter().map(|leaves| self.of_leaves(leaves.iter().filter_map(|leaf| by_leaf.get(leaf))));
            let mut groups: Vec<Vec<Candidate>> = groups.filter(|nodes| nodes.len() >= least).collect();
            if !self.inventory.is_dragonfly {
                groups.sort_by_key(Vec::len);
            }
            groups.iter().find_map(|nodes| self.by_counts(nodes))
        })
    }

    /// The candidates in an order that uses few leaves, and no more than `--switches` allows.
    fn of_leaves<'c>(&self, leaves: impl Iterator<Item = &'c Vec<Candidate>>) -> Vec<Candidate> {
        let mut leaves: Vec<_> = leaves.collect();
        leaves.sort_by_cached_key(|nodes| Reverse((nodes.iter().any(|it| self.is_required(it.0)), nodes.len())));
        if self.request.switches != 0 {
            leaves.truncate(self.request.switches as usize);
        }
        if self.inventory.is_dragonfly {
            return self.in_turns(&leaves);
        }
        leaves.into_iter().flatten().copied().collect()
    }

    /// `Dragonfly`: the required nodes, and then one node of each leaf in turn.
    fn in_turns(&self, leaves: &[&Vec<Candidate>]) -> Vec<Candidate> {
        let mut turns: Vec<(u32, Candidate)> = Vec::new();
        for nodes in leaves {
            let (required, others): (Vec<Candidate>, Vec<Candidate>) =
                nodes.iter().partition(|it| self.is_required(it.0));
            turns.extend(required.into_iter().map(|node| (0, node)));
            turns.extend((1..).zip(others));
        }
        turns.sort_by_key(|(turn, node)| (*turn, node.0));
        turns.into_iter().map(|(_, node)| node).collect()
    }

    /// Picks the nodes of each count, and then treats them as required. Nodes that few other counts could use come first.
    fn by_counts(&self, candidates: &[Candidate]) -> Option<Portions> {
        let counts = &self.request.constraint.counts;
        if counts.is_empty() {
            return layout::choose(self.request, candidates);
        }
        let mut uses = self.by_type(|has| counts.iter().filter(|(features, _)| features.matches(has)).count());
        let mut sorted = candidates.to_vec();
        sorted.sort_by_cached_key(|(position, capacity)| {
            (!self.is_required(*position), uses(*position), Reverse(capacity.tasks.min(self.request.tasks)))
        });
        let mut groups: Vec<_> = counts.iter().map(|(it, count)| (self.with(it, &sorted), *count as usize)).collect();
        groups.sort_by_key(|(nodes, count)| nodes.len().saturating_sub(*count));
        let mut picked = BTreeSet::new();
        for (nodes, count) in groups {
            if nodes.iter().filter(|(position, _)| picked.insert(*position)).take(count).count() < count {
                return None;
            }
        }
        picked.extend(self.request.required.iter());
        layout::choose(&ResourceRequest { required: picked.into_iter().collect(), ..self.request.clone() }, candidates)
    }
}
