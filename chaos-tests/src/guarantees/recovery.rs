//! A job that asks for it outlives the faults of its nodes, keeps the healthy ones, and restarts soon, but not for ever.
//! Only a job that hangs is ended for a hang, and no user alone drains a node.

use std::collections::BTreeSet;

use super::FinalState;
use crate::oracle::training::HOPELESS_RESTARTS;
use crate::oracle::{Run, Seen};

/// Slurm's number of the batch step.
const BATCH: u32 = 0xffff_fffb;
/// The longest time from a proof and free nodes to the next attempt, virtual ms.
const RESTART_MS_MAX: u64 = 2_000;
/// After a fault of controllers, nodes have so long to find the leader, virtual ms.
const SETTLE_MS: u64 = 3_000;

pub(super) fn check(seen: &Seen, states: &[FinalState]) -> Vec<String> {
    let mut found = drains_for_one_user(seen);
    let Some(sluid) = seen.training.sluid else { return found };
    let scripts: Vec<&Run> = seen.runs.iter().filter(|run| (run.sluid, run.step) == (sluid, BATCH)).collect();
    let state = states.first().and_then(|state| state.jobs.get(&sluid)).map_or("", |job| &job.state);
    if !seen.training.is_hopeless && state != "COMPLETED" {
        found.push(format!("the job did not outlive the faults of its nodes: it is {state}"));
    }
    if seen.training.is_hopeless && scripts.len() > HOPELESS_RESTARTS as usize + 1 {
        found.push(format!("the job restarted more often than its limit allows: it ran {} times", scripts.len()));
    }
    for pair in scripts.windows(2).filter(|pair| pair[0].attempt + 1 == pair[1].attempt) {
        found.extend(runs_on_kept_nodes(seen, pair[0], pair[1]));
    }
    for attempt in seen.training.ended_as_hung.difference(&seen.training.hung) {
        found.push(format!("a run that made progress was ended for a hang: attempt {attempt}"));
    }
    found.extend(late_restarts(seen));
    found
}

fn runs_on_kept_nodes(seen: &Seen, script: &Run, next: &Run) -> Vec<String> {
    let nodes = seen.placed.get(&(script.sluid, script.attempt)).map_or(&[][..], Vec::as_slice);
    let is_kept = |node: &String| nodes.contains(node) && !seen.node_faults.contains_key(node);
    let others = seen.runs.iter().filter(|run| run.sluid != script.sluid && is_kept(&run.node));
    let between = others.filter(|run| (script.began_ms..next.began_ms).contains(&run.began_ms));
    between.map(|run| format!("another job got a kept node: sluid {} on {}", run.sluid, run.node)).collect()
}

/// Only the time counts in which the controllers had no fault.
fn late_restarts(seen: &Seen) -> Vec<String> {
    let is_late = |&&(from_ms, to_ms): &&(u64, u64)| {
        let calm_ms = |&(begin, end): &(u64, u64)| to_ms.min(end).saturating_sub(from_ms.max(begin + SETTLE_MS));
        seen.calm.iter().map(calm_ms).any(|waited_ms| waited_ms > RESTART_MS_MAX)
    };
    let late = seen.training.needless_waits.iter().filter(is_late);
    late.map(|(from_ms, to_ms)| format!("the job waited beside idle nodes: from {from_ms} to {to_ms}")).collect()
}

fn drains_for_one_user(seen: &Seen) -> Vec<String> {
    let users_on = |node: &String| {
        let failed = seen.runs.iter().filter(|run| run.node == *node && run.ended_with.is_some_and(|it| it != 0));
        failed.filter_map(|run| seen.training.owners.get(&run.sluid)).collect::<BTreeSet<_>>().len()
    };
    let drained = seen.training.drained.iter().filter(|node| users_on(node) < 2);
    drained.map(|node| format!("one user alone has drained {node}")).collect()
}
