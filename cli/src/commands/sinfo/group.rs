//! Groups nodes into lines.
//!
//! Nodes of a partition share a line if all listed fields that describe single nodes are equal ([`Take`] marks these
//! fields). If no field of the partition is listed, partitions share lines too.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::state::NodeFlags;
use muster_fields::records::{Line, Node, Take, is_hidden};
use muster_proto::wire::PartitionInfo;

use super::query::ListQuery;

/// The lines, in the order of the listing.
pub(super) fn lines(partitions: &[Arc<PartitionInfo>], nodes: &[Arc<Node>], query: &ListQuery) -> Vec<Line> {
    let takes: Vec<Take> = query.listing.format.fields().map(|field| field.take).collect();
    let by_partition = takes.iter().any(|take| matches!(take, Take::Partition(_)));
    let mut lines: Vec<Line> = Vec::new();
    for partition in partitions.iter().filter(|partition| is_shown(partition, query)) {
        let first = if by_partition || query.by_node { lines.len() } else { 0 };
        for node in members(partition, nodes).filter(|node| query.takes(node)) {
            let shares = |line: &&mut Line| {
                let same_node = !query.by_node || line.nodes.first().is_some_and(|other| Arc::ptr_eq(other, node));
                same_node && takes.iter().all(|take| line.agrees(node, *take))
            };
            match lines[first..].iter_mut().find(shares) {
                Some(line) if line.nodes.iter().any(|other| Arc::ptr_eq(other, node)) => {}
                Some(line) => line.nodes.push(node.clone()),
                None => {
                    lines.push(Line { partition: partition.clone(), nodes: vec![node.clone()], exact: query.exact })
                }
            }
        }
        // A partition without such a node is listed all the same.
        if by_partition && !query.by_node && !query.reasons && lines.len() == first {
            lines.push(Line { partition: partition.clone(), nodes: Vec::new(), exact: query.exact });
        }
    }
    sort(&mut lines, partitions, query);
    lines
}

fn members<'a>(partition: &'a PartitionInfo, nodes: &'a [Arc<Node>]) -> impl Iterator<Item = &'a Arc<Node>> {
    let names = muster_dialect::hostlist::parse(&partition.nodes).unwrap_or_default();
    let names: BTreeSet<String> = names.into_iter().collect();
    // A node that has left the configuration is listed where it still has jobs.
    let has_jobs_here = |node: &Node| node.row.removed && node.info.partitions.contains(&partition.name);
    nodes.iter().filter(move |node| names.contains(&node.row.name) || has_jobs_here(node))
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
