//! What a site relies on besides its jobs: prologs, epilogs and triggers run, reservations keep others out, the
//! components of a heterogeneous job start together, and the completion feed loses no record.

use muster_dialect::sluid::sluid;

use super::{FinalJob, FinalState};
use crate::oracle::site::{EPILOG, PROLOG, SECOND, TRIGGER};
use crate::oracle::{Run, Seen};

pub(super) fn check(seen: &Seen, states: &[FinalState]) -> Vec<String> {
    let Some(state) = states.first() else { return Vec::new() };
    let mut found = seen.site.wrong.clone();
    for (run, job) in seen.runs.iter().filter_map(|run| Some((run, state.jobs.get(&run.sluid)?))) {
        let wrong = [
            (seen.site.has_programs && !had_prolog(seen, run, job), "without its prolog"),
            (seen.site.has_programs && !was_called(seen, EPILOG, job.job_id, run.began_ms..u64::MAX), "without epilog"),
            (lacks_record(seen, run.sluid, Some(run.attempt)), "without a record in the feed"),
            (is_in_reservation(seen, run, job), "in the reservation of another user"),
            (lacks_component(state, run, job), "without its other component"),
        ];
        let (name, attempt) = (&job.name, run.attempt);
        found.extend(wrong.iter().filter(|it| it.0).map(|(_, how)| format!("attempt {attempt} of {name} ran {how}")));
    }
    let lost = state.jobs.values().filter(|job| job.finished && lacks_record(seen, job.sluid, None));
    found.extend(lost.map(|job| format!("{} ended without a record in the feed", job.name)));
    let silent = seen.site.triggers.iter().filter(|job_id| !was_called(seen, TRIGGER, **job_id, 0..u64::MAX));
    found.extend(silent.map(|job_id| format!("the trigger for the end of job {job_id} was not called")));
    found
}

/// `attempt`: `None` for any.
fn lacks_record(seen: &Seen, job: u64, attempt: Option<u32>) -> bool {
    let (job, mut ids) = (sluid(job), seen.site.records.iter().filter_map(|id| id.rsplit_once('-')));
    seen.site.has_programs && !ids.any(|(of, run)| of.ends_with(&job) && attempt.is_none_or(|it| run.parse() == Ok(it)))
}

fn was_called(seen: &Seen, program: &str, job_id: u32, time: std::ops::Range<u64>) -> bool {
    seen.site.calls.iter().any(|it| it.program == program && it.job_id == Some(job_id) && time.contains(&it.ended_ms))
}

fn had_prolog(seen: &Seen, run: &Run, job: &FinalJob) -> bool {
    let earlier = seen.runs.iter().filter(|other| other.sluid == run.sluid && other.attempt < run.attempt);
    was_called(seen, PROLOG, job.job_id, earlier.map(|other| other.began_ms).max().unwrap_or(0)..run.began_ms + 1)
}

/// A job that was submitted before the reservation may have been placed before it too.
fn is_in_reservation(seen: &Seen, run: &Run, job: &FinalJob) -> bool {
    let Some(submit) = seen.submits.get(&job.name) else { return false };
    let mut reserved = seen.site.reserved.iter();
    reserved.any(|it| it.node == run.node && it.from_ms < submit.asked_ms && run.began_ms < it.until_ms)
}

fn lacks_component(state: &FinalState, run: &Run, job: &FinalJob) -> bool {
    let second = state.jobs.get(&(job.sluid + 1)).filter(|other| other.name == format!("{}{SECOND}", job.name));
    second.is_some_and(|second| second.attempts.iter().all(|(number, _)| *number != run.attempt))
}

#[cfg(test)]
mod tests {
    use super::super::tests::{accepted, run, state_with};
    use super::*;
    use crate::oracle::site::{Call, Reserved};

    #[test]
    fn each_broken_feature_is_found() {
        let states = [state_with(&[(10, 1, "a"), (11, 2, "a+1")])];
        let mut seen = Seen { runs: vec![run(10, 1, "n1", 5, Some(9))], ..accepted("a", 1, 10) };
        (seen.site.has_programs, seen.site.triggers) = (true, vec![1]);
        seen.site.reserved.push(Reserved { node: "n1".into(), from_ms: 0, until_ms: 6 });
        seen.site.records = vec![format!("c-{}-2", sluid(10)), format!("c-{}-1", sluid(11))];
        assert_eq!(check(&seen, &states).len(), 6);
        seen.site.records.push(format!("c-{}-1", sluid(10)));
        let call = |(program, ended_ms): (&str, u64)| Call { program: program.into(), job_id: Some(1), ended_ms };
        seen.site.calls = [(PROLOG, 4), (EPILOG, 10), (TRIGGER, 11)].map(call).into();
        seen.site.reserved[0].until_ms = 5;
        assert_eq!(check(&seen, &[state_with(&[(10, 1, "a")])]), Vec::<String>::new());
    }
}
