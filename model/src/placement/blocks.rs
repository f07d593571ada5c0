//! Chooses the blocks of a job. It takes the fullest ones that suffice, so that larger gaps stay.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::placement::layout::{Candidate, Portions};
use crate::placement::request::ResourceRequest;
use crate::policy::blocks::BlockRule;
use crate::policy::partition::takes_count;

/// Node counts that are tried in blocks for a range of nodes, downwards and again upwards, besides the block sizes.
const BLOCK_COUNTS_MAX: usize = 32;

/// Selects among candidates without regard to the topology.
type Select<'a> = &'a dyn Fn(&ResourceRequest, &[Candidate]) -> Option<Portions>;

/// The nodes of a job in a partition with blocks of these `sizes`.
pub(super) fn choose(
    request: &ResourceRequest,
    sizes: &[u32],
    candidates: &[Candidate],
    select: Select,
) -> Option<Portions> {
    let is_exact = request.min_nodes == request.max_nodes;
    if candidates.len() < request.min_nodes as usize {
        return None;
    }
    let wanted = if is_exact { request.min_nodes } else { select(request, candidates)?.len() as u32 };
    node_counts(request, sizes, wanted).find_map(|nodes| {
        let exact = ResourceRequest { min_nodes: nodes, max_nodes: nodes, want_nodes: nodes, ..request.clone() };
        if nodes == 1 {
            return select(&exact, candidates);
        }
        let rule = request.block_rule(nodes).filter(|rule| rule.has_room(candidates.iter().map(|it| it.0)))?;
        // Blocks are chosen by their number of nodes, and those may be too small.
        in_one_group(&exact, &rule, candidates.to_vec(), select).or_else(|| {
            let large = Vec::from_iter(candidates.iter().copied().filter(|it| it.1.takes(request.even_portion(nodes))));
            (large.len() < candidates.len()).then(|| in_one_group(&exact, &rule, large, select))?
        })
    })
}

/// The positions that a job with this rule would take if all these nodes were idle.
pub(crate) fn closest(rule: &BlockRule, positions: impl Iterator<Item = u32>) -> Option<Vec<u32>> {
    let mut all: Vec<(u32, ())> = positions.map(|position| (position, ())).collect();
    all.sort_by_key(|it| rule.leaf(it.0));
    let groups = all.chunk_by(|a, b| rule.group(rule.leaf(a.0)) == rule.group(rule.leaf(b.0)));
    let group = groups.filter(|nodes| rule.has_room(nodes.iter().map(|it| it.0))).min_by_key(|nodes| nodes.len())?;
    Some(cells(rule, group, |_| false)?.into_iter().flat_map(|(cell, count)| &cell[..count]).map(|it| it.0).collect())
}

/// From `wanted` down to the least. Then upwards, unless more nodes would only let the job use more blocks.
fn node_counts(request: &ResourceRequest, sizes: &[u32], wanted: u32) -> impl Iterator<Item = u32> {
    let pattern = |nodes: u32| request.block_rule(nodes).map(|rule| rule.pattern);
    let is_allowed = move |nodes: &u32| takes_count(&request.node_counts, *nodes) && pattern(*nodes).is_some();
    let all: Vec<u32> = (request.min_nodes..=wanted).filter(is_allowed).collect();
    let some = all.iter().rev().step_by(all.len().div_ceil(BLOCK_COUNTS_MAX).max(1)).chain(all.first());
    let fewer: BTreeSet<u32> =
        some.chain(sizes.iter().filter(|size| all.binary_search(size).is_ok())).copied().collect();
    let step = if (1..wanted).contains(&request.segments.size) { request.segments.size } else { 1 };
    let more = ((wanted / step + 1) * step..=request.max_nodes).step_by(step as usize).take(BLOCK_COUNTS_MAX);
    let more = more.take_while(move |nodes| step > 1 || pattern(*nodes) == pattern(wanted)).filter(is_allowed);
    fewer.into_iter().rev().chain(more)
}

fn in_one_group(
    request: &ResourceRequest,
    rule: &BlockRule,
    mut all: Vec<Candidate>,
    select: Select,
) -> Option<Portions> {
    let is_required = |position: u32| request.required.binary_search(&position).is_ok();
    all.sort_by_key(|it| rule.leaf(it.0));
    let groups = all.chunk_by(|a, b| rule.group(rule.leaf(a.0)) == rule.group(rule.leaf(b.0)));
    let mut groups: Vec<_> = groups.filter(|nodes| nodes.len() as u32 >= rule.nodes).collect();
    groups.sort_by_key(|nodes| nodes.len());
    groups.into_iter().find_map(|group| {
        let (mut first, mut spare) = (Vec::new(), Vec::new());
        for (cell, count) in cells(rule, group, is_required)? {
            let mut leaves: Vec<_> = cell.chunk_by(|a, b| rule.leaf(a.0) == rule.leaf(b.0)).collect();
            leaves.sort_by_key(|nodes| Reverse(nodes.len()));
            let mut nodes = leaves.concat();
            nodes.sort_by_key(|it| !is_required(it.0));
            spare.extend(nodes.drain(count..));
            first.append(&mut nodes);
        }
        let among = |nodes: &[Candidate]| select(request, nodes).filter(|it| rule.has_room(it.iter().map(|it| it.0)));
        among(&[first, spare].concat()).or_else(|| among(group))
    })
}

/// Nodes of one cell, each with its position first, and how many of them a job takes.
pub(crate) type CellPart<'a, T> = (&'a [(u32, T)], usize);

/// The cells that a job uses, of the nodes of one `group`. These are sorted by their leaves.
pub(crate) fn cells<'a, T>(
    rule: &BlockRule,
    group: &'a [(u32, T)],
    is_required: impl Fn(u32) -> bool,
) -> Option<Vec<CellPart<'a, T>>> {
    let usable = |cell: &[(u32, T)]| rule.usable(cell.len() as u32) as usize;
    let least = |cell: &[(u32, T)]| {
        cell.iter().filter(|it| is_required(it.0)).count().next_multiple_of(rule.pattern.step as usize)
    };
    let all =
        group.chunk_by(|a, b| rule.cell(rule.leaf(a.0)) == rule.cell(rule.leaf(b.0))).map(|cell| (cell, least(cell)));
    let (mut taken, mut others): (Vec<_>, Vec<_>) = all.partition(|(_, least)| *least != 0);
    let mut missing = (rule.nodes as usize).checked_sub(taken.iter().map(|(_, count)| count).sum())?;
    for (cell, count) in &mut taken {
        let more = usable(cell).checked_sub(*count)?.min(missing);
        (*count, missing) = (*count + more, missing - more);
    }
    others.sort_by_cached_key(|(cell, _)| (Reverse(usable(cell)), cell.len()));
    let mut rest = &others[..];
    while missing != 0 {
        let enough = rest.iter().take_while(|(cell, _)| usable(cell) >= missing);
        let (cell, _) = *enough.min_by_key(|(cell, _)| cell.len()).or(rest.first())?;
        let count = usable(cell).min(missing);
        taken.push((cell, count));
        (missing, rest) = (missing - count, &rest[1..]);
    }
    Some(taken)
}
