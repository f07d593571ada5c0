//! Each job lies in the racks as it has asked, and no process runs in a rack that another job has alone.

use std::collections::BTreeSet;

use super::FinalState;
use super::p4_no_oversubscription::run_together;
use crate::oracle::racks::{RackRequest, rack_of};
use crate::oracle::{Run, Seen};

pub(super) fn check(seen: &Seen, states: &[FinalState]) -> Vec<String> {
    let mut found = Vec::new();
    let jobs = states.iter().take(1).flat_map(|state| state.jobs.values());
    for (job, request) in jobs.filter_map(|job| Some((job, *seen.racks.get(&job.name)?))) {
        for (_, nodes) in &job.attempts {
            let racks: BTreeSet<u8> = nodes.iter().map(|node| rack_of(node)).collect();
            if racks.len() != if request == RackRequest::Spread { nodes.len() } else { 1 } {
                found.push(format!("{} is {request:?}, and got {nodes:?}", job.name));
            }
        }
        for run in seen.runs.iter().filter(|run| request == RackRequest::Alone && run.sluid == job.sluid) {
            let intrudes = |it: &&Run| {
                it.sluid != run.sluid && rack_of(&it.node) == rack_of(&run.node) && run_together(it, run, false)
            };
            found.extend(
                seen.runs
                    .iter()
                    .filter(intrudes)
                    .map(|it| format!("sluid {} ran in the rack of {}", it.sluid, job.name)),
            );
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::tests::{run, state_with};
    use super::*;

    #[test]
    fn a_split_job_and_an_intruder_are_found() {
        let found = |request, second: &str| {
            let mut state = state_with(&[(10, 1, "a")]);
            state.jobs.get_mut(&10).unwrap().attempts = vec![(1, vec!["n1".into(), second.into()])];
            let runs = vec![run(10, 1, "n1", 0, Some(6)), run(11, 1, "n5", 5, None)];
            check(&Seen { runs, racks: [("a".into(), request)].into(), ..Seen::default() }, &[state]).len()
        };
        let requests = [RackRequest::Plain, RackRequest::Spread, RackRequest::Alone];
        assert_eq!(requests.map(|it| [found(it, "n3"), found(it, "n2")]), [[0, 1], [1, 0], [1, 2]]);
    }
}
