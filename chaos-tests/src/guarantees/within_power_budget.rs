//! The cores on which the machines have processes never draw more than a power budget allows.

use std::collections::BTreeSet;

use muster_model::resources::BitSet;

use crate::oracle::{CORE_WATTS, IDLE_WATTS, Seen};

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let over = seen.budgets.iter().filter_map(|(nodes, budget)| {
        let draws = seen.runs.iter().map(|run| (watts_at(seen, nodes, run.began_ms), run.began_ms));
        let (watts, at_ms) = draws.max().filter(|(watts, _)| watts > budget)?;
        Some(format!("at {at_ms} ms {nodes:?} draw {watts} W of {budget}"))
    });
    over.collect()
}

fn watts_at(seen: &Seen, nodes: &[String], at_ms: u64) -> u32 {
    let running = seen.runs.iter().filter(|run| (run.began_ms..run.over_ms.unwrap_or(u64::MAX)).contains(&at_ms));
    let mut busy = BTreeSet::new();
    for run in running.filter(|run| nodes.contains(&run.node)) {
        busy.extend(BitSet::from_bytes(&run.cores).iter().map(|core| (&run.node, core)));
    }
    nodes.len() as u32 * IDLE_WATTS + busy.len() as u32 * CORE_WATTS
}
