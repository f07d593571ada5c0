//! How a job lies in a block topology (docs/internals/policy.md#blocks). Starts, planned starts and apply all count
//! with a [`Tally`].
//!
//! The job lies within one *group*, and takes its nodes from the *cells* of that group. Both are blocks of some size.
//!
//! | job | group | cells | it takes |
//! |---|---|---|---|
//! | plain | the smallest block that holds it | the next smaller blocks | as few cells as its size needs |
//! | `--segment` | the whole topology | the smallest blocks that hold a segment | whole segments from each cell |
//! | `--spread-segments` | | | one segment from each cell |
//! | `--consolidate-segments` | the smallest block that holds all segments | | |

use muster_proto::durable::Request;

use crate::inventory::Topology;

/// The width of the block that has all base blocks.
const ALL: u32 = 31;

/// `--segment` and its two options.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Segments {
    /// 0: the job has none.
    pub(crate) size: u32,
    spread: bool,
    consolidate: bool,
}

impl Segments {
    pub(crate) fn of(request: &Request) -> Self {
        let options = request.options();
        Self { size: options.segment_size, spread: options.spread_segments, consolidate: options.consolidate_segments }
    }
}

/// If a job does not fit, no larger one with the same pattern does. A block of *width* `w` has 2^w base blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Pattern {
    group_width: u32,
    cell_width: u32,
    /// `u32::MAX`: all of the group.
    cells_max: u32,
    /// A cell gives a multiple of so many nodes.
    pub(crate) step: u32,
    nodes_of_cell_max: u32,
}

/// The rule for a job with a certain number of nodes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BlockRule<'a> {
    topology: &'a Topology,
    pub(crate) nodes: u32,
    pub(crate) pattern: Pattern,
    is_plain: bool,
}

impl<'a> BlockRule<'a> {
    /// `None`: the topology has no such rules, or the nodes are no whole segments.
    pub(crate) fn new(topology: &'a Topology, segments: Segments, nodes: u32) -> Option<Self> {
        let is_plain = segments.size == 0 || nodes <= segments.size;
        let pattern = match segments.size {
            _ if !topology.has_block_rules() => return None,
            _ if is_plain => Pattern::plain(&topology.block_sizes, nodes),
            size if nodes.is_multiple_of(size) => Pattern::segmented(&topology.block_sizes, segments, nodes),
            _ => return None,
        };
        Some(Self { topology, nodes, pattern, is_plain })
    }

    /// Whether the job fits on some of these nodes. It stops reading when it does.
    pub(crate) fn has_room(&self, mut positions: impl Iterator<Item = u32>) -> bool {
        let mut tally = Tally::new(self);
        positions.any(|position| tally.add(self.leaf(position)))
    }

    /// Equal for all plain jobs, and for jobs with segments that have one pattern.
    pub(crate) fn family(&self) -> Option<Pattern> {
        (!self.is_plain).then_some(self.pattern)
    }

    /// No job of this family that is larger fits on these nodes. It disregards groups, so a smaller one need not fit.
    pub(crate) fn nodes_max(&self, positions: impl Iterator<Item = u32>) -> u32 {
        let leaves: Vec<usize> = positions.map(|position| self.leaf(position)).collect();
        let cells = |width: u32| {
            let mut counts = Vec::new();
            leaves.iter().for_each(|leaf| _ = raise(&mut counts, self.block(*leaf, width), 1));
            counts.retain(|count| *count != 0);
            counts
        };
        if !self.is_plain {
            return cells(self.pattern.cell_width).into_iter().map(|count| self.usable(count)).sum();
        }
        let sizes = &self.topology.block_sizes;
        let in_cells_of = |&size: &u32| {
            Some(most_in_fewest(cells(width(sizes, size)), size)).filter(|most| *most > size || size == sizes[0])
        };
        sizes.iter().filter_map(in_cells_of).max().unwrap_or(0)
    }

    /// How many of a cell's `free` nodes the job may take.
    pub(crate) fn usable(&self, free: u32) -> u32 {
        (free - free % self.pattern.step).min(self.pattern.nodes_of_cell_max)
    }

    pub(crate) fn leaf(&self, position: u32) -> usize {
        self.topology.leaf_of[position as usize]
    }

    pub(crate) fn group(&self, leaf: usize) -> usize {
        self.block(leaf, self.pattern.group_width)
    }

    pub(crate) fn cell(&self, leaf: usize) -> usize {
        self.block(leaf, self.pattern.cell_width)
    }

    /// Block 0 has the nodes outside of the topology.
    fn block(&self, leaf: usize, width: u32) -> usize {
        if leaf == self.topology.outside_leaf() { 0 } else { (leaf >> width) + 1 }
    }

    /// For people: "8 nodes in at most 2 blocks of 4 within one block of 16".
    pub(super) fn describe(&self) -> String {
        let Pattern { group_width, cell_width, cells_max, step, nodes_of_cell_max } = self.pattern;
        let size = |width: u32| u64::from(self.topology.block_sizes[0]) << width;
        let cells = match () {
            () if cells_max != u32::MAX => format!(" in at most {cells_max} blocks of {}", size(cell_width)),
            () if nodes_of_cell_max == step => format!(" in segments of {step}, each in a block of its own"),
            () if step > 1 => format!(" in segments of {step}, each in one block"),
            () => String::new(),
        };
        let group = (group_width != ALL).then(|| format!(" within one block of {}", size(group_width)));
        format!("{} nodes{cells}{}", self.nodes, group.unwrap_or_default())
    }
}

impl Pattern {
    fn plain(sizes: &[u32], nodes: u32) -> Self {
        let cell_size = *sizes.iter().rfind(|size| **size < nodes).unwrap_or(&sizes[0]);
        let (group_width, cell_width, cells) =
            (width(sizes, nodes), width(sizes, cell_size), nodes.div_ceil(cell_size));
        let cells_max = if cells < 1 << (group_width - cell_width) { cells } else { u32::MAX };
        Self { group_width, cell_width, cells_max, step: 1, nodes_of_cell_max: u32::MAX }
    }

    fn segmented(sizes: &[u32], Segments { size, spread, consolidate }: Segments, nodes: u32) -> Self {
        let cell_size = sizes.iter().copied().find(|it| *it >= size).unwrap_or(u32::MAX);
        let cells = (nodes / size).div_ceil(if spread { 1 } else { cell_size / size });
        Self {
            group_width: if consolidate { width(sizes, cells.saturating_mul(cell_size)) } else { ALL },
            cell_width: width(sizes, size),
            cells_max: u32::MAX,
            step: size,
            nodes_of_cell_max: if spread { size } else { u32::MAX },
        }
    }
}

/// The width of the smallest block that holds so many nodes.
fn width(sizes: &[u32], nodes: u32) -> u32 {
    sizes.iter().find(|size| **size >= nodes).map_or(ALL, |size| (size / sizes[0]).ilog2())
}

/// The most nodes that a job can have of cells with these `counts`, if it uses no more cells than it would need full ones.
fn most_in_fewest(mut counts: Vec<u32>, size: u32) -> u32 {
    counts.sort_unstable();
    let sums = counts.iter().rev().scan(0, |sum, count| {
        *sum += count;
        Some(*sum)
    });
    (0..).zip(sums).take_while(|(before, sum)| *sum > size.saturating_mul(*before)).last().map_or(0, |(_, sum)| sum)
}

/// Counts how many nodes a job could take in each group, while nodes come and go. Each change takes constant time.
pub(crate) struct Tally<'a> {
    rule: &'a BlockRule<'a>,
    by_cell: Vec<u32>,
    by_group: Vec<u32>,
    /// By group, at `n`: its cells with at least `n` nodes. The `k` fullest cells have the sum of these, each cut to `k`.
    cells_with: Vec<Vec<u32>>,
}

impl<'a> Tally<'a> {
    pub(crate) fn new(rule: &'a BlockRule<'a>) -> Self {
        Self { rule, by_cell: Vec::new(), by_group: Vec::new(), cells_with: Vec::new() }
    }

    /// Adds a node. Returns whether the job fits into its group.
    pub(crate) fn add(&mut self, leaf: usize) -> bool {
        let (group, cells_max) = (self.rule.group(leaf), self.rule.pattern.cells_max);
        let in_cell = raise(&mut self.by_cell, self.rule.cell(leaf), 1);
        let counts =
            cells_max == u32::MAX || raise(slot(&mut self.cells_with, group), in_cell as usize, 1) <= cells_max;
        let gain = if counts { self.gain(in_cell) } else { 0 };
        raise(&mut self.by_group, group, gain) >= self.rule.nodes
    }

    /// Removes a node that was added.
    pub(crate) fn remove(&mut self, leaf: usize) {
        let (group, cells_max) = (self.rule.group(leaf), self.rule.pattern.cells_max);
        let lower = |count: &mut u32| std::mem::replace(count, *count - 1);
        let in_cell = lower(&mut self.by_cell[self.rule.cell(leaf)]);
        if cells_max == u32::MAX || lower(&mut self.cells_with[group][in_cell as usize]) <= cells_max {
            self.by_group[group] -= self.gain(in_cell);
        }
    }

    /// What the `nth` node of a cell adds.
    fn gain(&self, nth: u32) -> u32 {
        let Pattern { step, nodes_of_cell_max, .. } = self.rule.pattern;
        if nth <= nodes_of_cell_max && (step == 1 || nth.is_multiple_of(step)) { step } else { 0 }
    }
}

/// Returns the new count.
fn raise(counts: &mut Vec<u32>, at: usize, by: u32) -> u32 {
    let count = slot(counts, at);
    *count += by;
    *count
}

fn slot<T: Default>(list: &mut Vec<T>, at: usize) -> &mut T {
    if at >= list.len() {
        list.resize_with(2 * at + 16, T::default);
    }
    &mut list[at]
}
