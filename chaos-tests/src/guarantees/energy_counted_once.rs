//! The jobs in the history have the energy that their nodes have given to jobs. No node has more than it has drawn.

use super::FinalState;

/// What each simulated machine draws.
pub(crate) const NODE_WATTS: u64 = 400;

pub(super) fn check(states: &[FinalState]) -> Vec<String> {
    let mut found = Vec::new();
    for state in states.iter().filter(|state| state.jobs.values().all(|job| job.finished)) {
        let Some(books) = &state.books else { continue };
        let of_runs: u64 = books.runs.iter().map(|run| run.joules).sum();
        let of_nodes: u64 = books.energy.iter().map(|node| node.job_joules).sum();
        if of_runs != of_nodes || books.energy.iter().all(|node| node.joules == 0) {
            found.push(format!("{} has {of_runs} J for runs, and for nodes {:?}", state.name, books.energy));
        }
        let drawn = NODE_WATTS * books.elapsed_ms / 1_000;
        let wrong = books.energy.iter().filter(|node| !(node.job_joules..=drawn).contains(&node.joules));
        found.extend(wrong.map(|node| format!("{} has {node:?} for a node that drew {drawn} J", state.name)));
    }
    found
}
