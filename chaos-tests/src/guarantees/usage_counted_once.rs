//! Each second of each run is charged once: to its user, its QOS, and all accounts above it.

use std::collections::BTreeMap;

use super::FinalState;
use crate::oracle::Seen;
use crate::oracle::accounts::QOS;

pub(super) fn check(seen: &Seen, states: &[FinalState]) -> Vec<String> {
    let mut found = Vec::new();
    let is_at_rest = |state: &&FinalState| state.jobs.values().all(|job| job.finished);
    for state in states.iter().filter(is_at_rest) {
        let Some(books) = &state.books else { continue };
        let mut expected: BTreeMap<String, u64> = BTreeMap::new();
        for run in books.runs.iter().filter(|run| run.start_ms != 0) {
            let factor = QOS.iter().find(|(name, _)| *name == run.qos).map_or(1, |(_, factor)| *factor);
            let used = (run.end_ms / 1_000 - run.start_ms / 1_000) * run.cpus * factor;
            run.names().into_iter().for_each(|name| *expected.entry(name.to_owned()).or_default() += used);
        }
        expected.retain(|_, used| *used != 0);
        if expected != books.cpu_seconds {
            found.push(format!("{} has charged {:?}, and jobs used {expected:?}", state.name, books.cpu_seconds));
        }
        for id in seen.runs.iter().map(|run| (run.sluid, run.attempt)) {
            let times = books.runs.iter().filter(|run| run.id == id).count();
            found.extend((times != 1).then(|| format!("{} has run {id:?} {times} times in its history", state.name)));
        }
    }
    found
}
