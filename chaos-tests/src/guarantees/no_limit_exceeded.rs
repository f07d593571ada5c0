//! At no time do the running jobs of an account or a QOS have more than its limit.

use super::FinalState;
use crate::oracle::accounts::{Bound, LIMITS, PastRun};

pub(super) fn check(states: &[FinalState]) -> Vec<String> {
    let loads = states.iter().filter_map(|state| state.books.as_ref()).flat_map(|books| highest_loads(&books.runs));
    loads
        .filter(|(_, had, limit)| had > limit)
        .map(|(name, had, limit)| format!("{name} had {had} of {limit}"))
        .collect()
}

/// For each limit: whose it is, the most that jobs ever had, and the limit.
pub fn highest_loads(runs: &[PastRun]) -> [(&'static str, u64, u64); LIMITS.len()] {
    LIMITS.map(|(name, bound, limit)| {
        let own: Vec<&PastRun> = runs.iter().filter(|run| run.names().contains(&name)).collect();
        let at_start_of = |new: &&PastRun| {
            let running = own.iter().filter(|run| (run.placed_ms..run.end_ms).contains(&new.placed_ms));
            match bound {
                Bound::Cpus => running.map(|run| run.cpus).sum(),
                Bound::Jobs => running.count() as u64,
                Bound::JobsOfUser => running.filter(|run| run.user == new.user).count() as u64,
            }
        };
        (name, own.iter().map(at_start_of).max().unwrap_or(0), limit)
    })
}
