//! Sends what is to be cancelled, and tells what could not be.

use muster_channel::CallError;
use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_fields::request::{target, with_conditions};
use muster_proto::durable::CancelJobs;
use muster_proto::wire::{Done, reply, request};

use super::query::CancelQuery;
use crate::connect::{Client, Refusal, Reporter, unexpected};

/// Ids that go into one request.
const TARGETS_MAX: usize = 1_000;
const SIGKILL: u32 = 9;

/// Cancels all that is wanted. The exit code.
pub(crate) async fn all(client: &Client, query: &CancelQuery, reporter: Reporter) -> u8 {
    if query.ids.is_empty() {
        return by_filters(client, query, reporter).await;
    }
    query.ids.iter().for_each(|id| announce(id, query, reporter));
    let mut code = 0;
    for ids in query.ids.chunks(TARGETS_MAX) {
        code = code.max(several(client, query, ids, reporter).await);
    }
    code
}

/// `Terminating job 5`, only printed with `-v`.
pub(crate) fn announce(id: &JobSpec, query: &CancelQuery, reporter: Reporter) {
    let kind = match (id.step, query.cancel.batch_only, query.cancel.full) {
        (Some(_), ..) => "step",
        (None, true, _) => "batch job",
        (None, false, true) => "full job",
        (None, false, false) => "job",
    };
    match query.cancel.signal {
        0 | SIGKILL => reporter.verbose(&format!("Terminating {kind} {id}")),
        signal => reporter.verbose(&format!("Signal {signal} to {kind} {id}")),
    }
}

async fn by_filters(client: &Client, query: &CancelQuery, reporter: Reporter) -> u8 {
    match send(client, request_for(query, &[])).await {
        Ok(done) => {
            let told = done.errors.iter().map(|error| {
                let refusal = Refusal::of_failure(error.error, &error.message);
                tell(&error.target, false, &refusal, query, reporter)
            });
            told.max().unwrap_or(0)
        }
        Err(error) => {
            let refusal = Refusal::of(&error, "which jobs were cancelled");
            refusal.before.iter().for_each(|line| reporter.error(line));
            reporter.error(&format!("Kill job error: {}", refusal.text));
            refusal.exit_code()
        }
    }
}

async fn several(client: &Client, query: &CancelQuery, ids: &[JobSpec], reporter: Reporter) -> u8 {
    if let [id] = ids {
        return one(client, query, id, reporter).await;
    }
    match send(client, request_for(query, ids)).await {
        Ok(done) => {
            let told = done.errors.iter().map(|error| {
                let refusal = Refusal::of_failure(error.error, &error.message);
                tell(&error.target, false, &refusal, query, reporter)
            });
            told.max().unwrap_or(0)
        }
        // The refusal is not said of which: ask for each by itself.
        Err(CallError::Refused(_)) => {
            let mut code = 0;
            for id in ids {
                code = code.max(one(client, query, id, reporter).await);
            }
            code
        }
        Err(error) => {
            let refusal = Refusal::of(&error, "whether the jobs were cancelled");
            ids.iter().map(|id| tell(&id.to_string(), false, &refusal, query, reporter)).max().unwrap_or(0)
        }
    }
}

/// Cancels one job or step.
pub(crate) async fn one(client: &Client, query: &CancelQuery, id: &JobSpec, reporter: Reporter) -> u8 {
    // As in Slurm, the message about an unknown step names only its job.
    let shown = JobSpec { step: None, ..id.clone() };
    let told = |refusal: &Refusal| match id.step {
        Some(_) if is_gone(refusal) => tell_of_gone_step(&shown.to_string(), query, reporter),
        step => tell(&shown.to_string(), step.is_some(), refusal, query, reporter),
    };
    match send(client, request_for(query, std::slice::from_ref(id))).await {
        Ok(done) => match done.errors.first() {
            Some(error) => told(&Refusal::of_failure(error.error, &error.message)),
            None => 0,
        },
        Err(error) => told(&Refusal::of(&error, "whether it was cancelled")),
    }
}

/// The request for the cluster. KILL cancels the job, unless it is only for the batch script.
pub(crate) fn request_for(query: &CancelQuery, ids: &[JobSpec]) -> CancelJobs {
    let mut cancel = with_conditions(query.cancel.clone(), &query.conditions);
    cancel.targets = ids.iter().map(target).collect();
    if let [id] = ids {
        cancel.step_id = id.step.map(|step| step.0);
    }
    if cancel.signal == SIGKILL && !cancel.batch_only && !cancel.full {
        cancel.signal = 0;
    }
    cancel
}

async fn send(client: &Client, cancel: CancelJobs) -> Result<Done, CallError> {
    match client.call(request::Body::CancelJobs(cancel)).await? {
        reply::Body::Done(done) => Ok(done),
        _ => Err(unexpected()),
    }
}

fn is_gone(refusal: &Refusal) -> bool {
    [errno::ESLURM_INVALID_JOB_ID, errno::ESLURM_ALREADY_DONE].contains(&refusal.error)
}

/// A job that runs has no such step, or not any more. As in Slurm, that is no error if a signal was named.
fn tell_of_gone_step(job: &str, query: &CancelQuery, reporter: Reporter) -> u8 {
    if query.cancel.signal != 0 {
        return 0;
    }
    tell(job, true, &Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, ""), query, reporter)
}

/// Prints a refusal. If the job has already ended, that is only an error with `strict`.
pub(crate) fn tell(id: &str, step: bool, refusal: &Refusal, query: &CancelQuery, reporter: Reporter) -> u8 {
    let gone = is_gone(refusal);
    let what = if step { "job step id" } else { "job id" };
    let line = format!("Kill job error on {what} {id}: {}", refusal.text);
    if gone && !query.strict && !step {
        if reporter.verbosity > 0 {
            reporter.error(&line);
        }
        return 0;
    }
    if !(gone && query.quiet) {
        refusal.before.iter().for_each(|line| reporter.error(line));
        reporter.error(&line);
    }
    if gone && !step { 1 } else { refusal.exit_code() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn query(strict: bool, verbosity: i8) -> (CancelQuery, Reporter) {
        let query = CancelQuery { strict, verbosity, ..CancelQuery::default() };
        (query, Reporter { verbosity, ..Reporter::new("scancel") })
    }

    #[test]
    fn a_job_that_is_gone_is_an_error_only_where_more_was_asked() {
        let gone = Refusal::of_failure(errno::ESLURM_INVALID_JOB_ID.code, "");
        let (plain, reporter) = query(false, 0);
        assert_eq!(tell("9", false, &gone, &plain, reporter), 0);
        assert_eq!(tell("9", true, &gone, &plain, reporter), 225, "a step of a job that is there");
        let (strict, reporter) = query(true, 0);
        assert_eq!(tell("9", false, &gone, &strict, reporter), 1);
    }

    #[test]
    fn other_errors_exit_with_their_number() {
        let (plain, reporter) = query(false, 0);
        let (strict, _) = query(true, 0);
        for query in [plain, strict] {
            assert_eq!(tell("9", false, &Refusal::of_failure(2002, ""), &query, reporter), 210);
        }
    }

    #[test]
    fn kill_is_a_cancel_but_for_the_batch_script() {
        let (mut query, _) = query(true, 0);
        query.cancel.signal = SIGKILL;
        assert_eq!(request_for(&query, &[]).signal, 0);
        query.cancel.batch_only = true;
        assert_eq!(request_for(&query, &[]).signal, SIGKILL);
    }
}
