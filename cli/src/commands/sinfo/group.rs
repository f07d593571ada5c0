//! Groups nodes into lines.
//!
//! Nodes of a partition share a line if all listed fields that describe single nodes are equal ([`Take`] marks these
//! fields). If no field of the partition is listed, partitions share lines too.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use muster_dialect::state::NodeFlags;
use muster_fields::records::{Line, Node, Take, is_hidden};
use muster_proto::wire::PartitionInfo;

use super::query::ListQuery;

/// The lines, in the order of the listing.
pub(super) fn lines(partitions: &[Arc<PartitionInfo>], nodes: &[Arc<Node>], query: &ListQuery) -> Vec<Line> {
    let takes: Vec<Take> = query.listing.format.fields().map(|field| field.take).collect();
    let by_partition = takes.iter().any(|take| matches!(take, Take::Partition(_)));
    let (mut lines, members) = (Vec::<Line>::new(), Members::of(nodes));
    // The lines that further nodes may join, and the nodes that are in one of them.
    let (mut open, mut listed) = (HashMap::<Vec<u8>, Vec<usize>>::new(), BTreeSet::new());
    for partition in partitions.iter().filter(|partition| is_shown(partition, query)) {
        let first = lines.len();
        let line_of = |nodes: Vec<Arc<Node>>| Line { partition: partition.clone(), nodes, exact: query.exact };
        if by_partition {
            (open, listed) = Default::default();
        }
        for at in members.of_partition(partition).into_iter().filter(|at| query.takes(&nodes[*at])) {
            let node = &nodes[at];
            if query.by_node {
                lines.push(line_of(vec![node.clone()]));
            } else if listed.insert(at) {
                let similar = open.entry(Line::key_of(node, &takes, query.exact)).or_default();
                match similar.iter().find(|line| takes.iter().all(|take| lines[**line].agrees(node, *take))) {
                    Some(line) => lines[*line].nodes.push(node.clone()),
                    None => {
                        similar.push(lines.len());
                        lines.push(line_of(vec![node.clone()]));
                    }
                }
            }
        }
        // A partition without such a node is listed all the same.
        if by_partition && !query.by_node && !query.reasons && lines.len() == first {
            lines.push(line_of(Vec::new()));
        }
    }
    sort(&mut lines, partitions, query);
    lines
}

/// Positions in the list of nodes.
struct Members<'a> {
    by_name: HashMap<&'a str, usize>,
    /// A node that has left the configuration is listed where it still has jobs.
    removed: Vec<(usize, &'a [String])>,
}

impl<'a> Members<'a> {
    fn of(nodes: &'a [Arc<Node>]) -> Self {
        let all = || nodes.iter().enumerate();
        let removed = all().filter(|(_, node)| node.row.removed).map(|(at, node)| (at, &node.info.partitions[..]));
        Self { by_name: all().map(|(at, node)| (node.row.name.as_str(), at)).collect(), removed: removed.collect() }
    }

    fn of_partition(&self, partition: &PartitionInfo) -> BTreeSet<usize> {
        let names = muster_dialect::hostlist::parse(&partition.nodes).unwrap_or_default();
        let removed = self.removed.iter().filter(|(_, own)| own.contains(&partition.name)).map(|(at, _)| *at);
        names.iter().filter_map(|name| self.by_name.get(name.as_str()).copied()).chain(removed).collect()
    }
}

fn is_shown(partition: &PartitionInfo, query: &ListQuery) -> bool {
    match query.partitions.as_slice() {
        [] => query.all || !is_hidden(partition),
        names => names.contains(&partition.name),
    }
}

/// Partitions as configured, then states from the highest number down; `-N`: names of nodes.
fn sort(lines: &mut [Line], partitions: &[Arc<PartitionInfo>], query: &ListQuery) {
    let place = |line: &Line| partitions.iter().position(|partition| Arc::ptr_eq(partition, &line.partition));
    if !query.listing.order.is_empty() {
        query.listing.sort(lines);
    } else if query.by_node {
        lines.sort_by_cached_key(|line| (first_name(line), place(line)));
    } else {
        lines.sort_by_cached_key(|line| (place(line), Reverse(state_number(line))));
    }
}

/// Splits a name into letters and number: n2 comes before n10.
fn first_name(line: &Line) -> (String, u64, String) {
    let name = line.nodes.first().map_or("", |node| &node.row.name);
    let digits = name.len() - name.trim_end_matches(|c: char| c.is_ascii_digit()).len();
    let (prefix, number) = name.split_at(name.len() - digits);
    (prefix.to_owned(), number.parse().unwrap_or(0), name.to_owned())
}

/// Orders as Slurm's numbers of states do: by the flags, then by the base state.
fn state_number(line: &Line) -> Option<impl Ord + use<>> {
    use NodeFlags as F;
    let state = line.nodes.first()?.state();
    let flags = [
        F::PLANNED,
        F::REBOOT_ISSUED,
        F::REBOOT_REQUESTED,
        F::MAINTENANCE,
        F::FAIL,
        F::NOT_RESPONDING,
        F::COMPLETING,
        F::DRAIN,
        F::RESERVED,
    ];
    Some((flags.map(|flag| state.flags.contains(flag)), state.base))
}
