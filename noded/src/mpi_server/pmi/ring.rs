//! `PMIX_Ring` of Slurm's libpmi2: each task gives a value, and gets those of its two neighbours. The values travel in
//! a fence. The messages were observed between that library and Slurm 26.05.

use std::collections::BTreeMap;

use super::wire::Request;
use crate::mpi_server::world::World;

pub(super) const COMMAND: &str = "ring";

/// The key and the value that a task adds to the fence. The library sends the same value for both sides.
pub(super) fn entry(rank: u32, request: &Request) -> String {
    format!("{}\0{}\0", key(rank), request.get("ring-left"))
}

/// The ring passes through the ranks node by node. `None`: a neighbour has entered a plain fence instead.
pub(super) fn answer(world: &World, rank: u32, request: &Request, values: &BTreeMap<String, String>) -> Option<String> {
    let ring = world.ranks_by_node().concat();
    let position = ring.iter().position(|member| *member == rank)?;
    let value_at = |position: usize| values.get(&key(ring[position % ring.len()])).map(String::as_str);
    let left = value_at(position + ring.len() - 1)?;
    let right = value_at(position + 1)?;
    Some(
        request.answer(0, &[("ring-count", position.to_string().as_str()), ("ring-left", left), ("ring-right", right)]),
    )
}

fn key(rank: u32) -> String {
    format!("muster-ring-{rank}")
}
