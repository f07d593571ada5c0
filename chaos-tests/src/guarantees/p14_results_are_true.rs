//! The recorded end of each run agrees with what its script did, and a restore repeats no job that had ended.

use muster_dialect::step::StepId;
use muster_proto::durable::EndCause;

use super::FinalState;
use crate::oracle::results::RecordedRun;
use crate::oracle::{Run, Seen};

/// A script may end this long before its limit, and the limit still counts: its report was under way.
const REPORT_MS_MAX: u64 = 500;
/// The error of a recorded time: that of the leader's clock, and one round of its loops.
const TIME_ERROR_MS_MAX: u64 = 2_500;

pub(super) fn check(seen: &Seen, states: &[FinalState]) -> Vec<String> {
    let Some(state) = states.first() else { return Vec::new() };
    if let Some(restored_ms) = seen.restored_ms {
        return lost_results(seen, state, restored_ms);
    }
    let mut found = Vec::new();
    for run in &state.history {
        let script = seen.runs.iter().find(|it| (it.sluid, it.attempt) == run.id && it.step == StepId::BATCH.0);
        let errors = [false_cause(seen, run, script), false_end(seen, run, script)];
        for error in errors.into_iter().flatten() {
            found.push(format!("run {} of {} (sluid {}) {error}", run.id.1, run.name, run.id.0));
        }
    }
    found
}

fn false_cause(seen: &Seen, run: &RecordedRun, script: Option<&Run>) -> Option<String> {
    let script = script?;
    match run.cause {
        EndCause::Exited if !has_ended_with(script, run.wait_status) => {
            Some(format!("has the status {}, and its script ended with {:?}", run.wait_status, script.ended_with))
        }
        EndCause::Timeout => {
            let limit = seen.limits.get(&run.id)?;
            let limit_ms = limit.passes_ms.min(script.began_ms + limit.ms);
            let over_ms = script.over_ms.filter(|over_ms| over_ms + REPORT_MS_MAX < limit_ms)?;
            Some(format!("is TIMEOUT, and its script was over at {over_ms} ms, before its limit at {limit_ms} ms"))
        }
        EndCause::NodeFail if !has_faulty_node(seen, run) => {
            Some("is NODE_FAIL without a fault of its nodes".to_owned())
        }
        EndCause::NodeFail if run.may_requeue && !run.is_requeued && !seen.endable.contains(&run.id.0) => {
            Some("is NODE_FAIL, and was not requeued".to_owned())
        }
        _ => None,
    }
}

/// A script that hangs gets SIGTERM or SIGKILL, which counts as its own bad exit.
fn has_ended_with(script: &Run, wait_status: u32) -> bool {
    match script.ended_with {
        Some(own_status) => own_status == wait_status,
        None => script.told_to_end_ms.is_some() && [9, 15].contains(&wait_status),
    }
}

/// A fault of a node that no strike has caused, such as the end of its lease, makes its jobs endable.
fn has_faulty_node(seen: &Seen, run: &RecordedRun) -> bool {
    let Some(nodes) = seen.placed.get(&run.id) else { return true };
    nodes.iter().any(|node| seen.node_faults.contains_key(node)) || seen.endable.contains(&run.id.0)
}

/// The charge of a run ends with its recorded end.
fn false_end(seen: &Seen, run: &RecordedRun, script: Option<&Run>) -> Option<String> {
    if !seen.results.timed_jobs.contains(&run.id.0) {
        return None;
    }
    let (earliest_ms, latest_ms) = match (run.cause, script.and_then(|script| script.over_ms)) {
        (EndCause::NodeFail, _) => {
            let nodes = seen.placed.get(&run.id)?;
            let fault_ms = *nodes.iter().filter_map(|node| seen.node_faults.get(node)).min()?;
            (fault_ms, fault_ms + seen.results.timeout_ms)
        }
        // A node waits some seconds for the leader before it enforces the limit.
        (EndCause::Timeout, Some(over_ms)) => (seen.limits.get(&run.id)?.passes_ms.min(over_ms), over_ms),
        (_, Some(over_ms)) => (over_ms, over_ms),
        (_, None) => {
            let limit_ms = seen.limits.get(&run.id)?.passes_ms;
            (limit_ms, limit_ms)
        }
    };
    let end_ms = run.end_ms;
    if end_ms + TIME_ERROR_MS_MAX >= earliest_ms && end_ms <= latest_ms + TIME_ERROR_MS_MAX {
        return None;
    }
    Some(format!("ends at {end_ms} ms, and not between {earliest_ms} and {latest_ms} ms"))
}

/// Such a job keeps its result or is held. If it failed or ran again instead, its successors would act on that.
fn lost_results(seen: &Seen, state: &FinalState, restored_ms: u64) -> Vec<String> {
    let mut found = Vec::new();
    for sluid in &seen.results.exited_before_restore {
        // Users release and requeue jobs.
        if seen.endable.contains(sluid) || seen.released.contains_key(sluid) {
            continue;
        }
        if seen.runs.iter().any(|run| run.sluid == *sluid && run.began_ms > restored_ms) {
            found.push(format!("sluid {sluid} had exited, and ran again after the restore"));
        }
        if let Some(job) = state.jobs.get(sluid).filter(|job| ["NODE_FAIL", "TIMEOUT"].contains(&job.state.as_str())) {
            found.push(format!("sluid {sluid} had exited, and is {} after the restore", job.state));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::super::tests::{run, state_with};
    use super::*;
    use crate::oracle::Limit;

    /// The script ran from 0 to 4 s on n1, which had a fault at 1 s. The limit and `SlurmdTimeout` are 8 s.
    fn findings(ended_with: Option<u32>, change: impl Fn(&mut RecordedRun)) -> usize {
        let script = Run { step: StepId::BATCH.0, ended_with, ..run(1, 1, "n1", 0, Some(4_000)) };
        let mut seen = Seen { runs: vec![script], ..Seen::default() };
        seen.placed.insert((1, 1), vec!["n1".into()]);
        seen.limits.insert((1, 1), Limit { ms: 8_000, passes_ms: 8_000 });
        seen.node_faults.insert("n1".into(), 1_000);
        seen.results.timed_jobs.insert(1);
        seen.results.timeout_ms = 8_000;
        let mut recorded = RecordedRun {
            id: (1, 1),
            name: "a".into(),
            cause: EndCause::Exited,
            wait_status: 0,
            end_ms: 4_000,
            may_requeue: true,
            is_requeued: true,
        };
        change(&mut recorded);
        check(&seen, &[FinalState { history: vec![recorded], ..state_with(&[]) }]).len()
    }

    #[test]
    fn a_false_status_cause_or_end_is_found() {
        assert_eq!(findings(Some(0), |_| ()), 0);
        assert_eq!(findings(Some(256), |_| ()), 1);
        assert_eq!(findings(Some(0), |run| run.cause = EndCause::Timeout), 1);
        assert_eq!(findings(Some(0), |run| run.end_ms = 9_000), 1);
        assert_eq!(findings(None, |run| (run.cause, run.end_ms) = (EndCause::NodeFail, 9_000)), 0);
        assert_eq!(findings(None, |run| (run.cause, run.end_ms) = (EndCause::NodeFail, 20_000)), 1);
        assert_eq!(findings(None, |run| (run.cause, run.is_requeued) = (EndCause::NodeFail, false)), 1);
    }
}
