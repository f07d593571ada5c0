//! One change for a list of jobs. A job that refuses it does not keep the others from it.

use std::time::{Duration, Instant};

use muster_channel::CallError;
use muster_dialect::errno;
use muster_dialect::jobid::JobSpec;
use muster_fields::request::target;
use muster_proto::wire::for_each_job::Change;
use muster_proto::wire::{Done, ForEachJob, JobResult, job_result, reply, request};

use super::{Control, ask, change};
use crate::connect::{Reach, Refusal, block_on, unexpected};

/// The jobs of the first request. A submit filter may take a second for each, and a request must end within one try.
const FIRST_JOBS: usize = 8;
/// After a request that took at most [`FAST`], the next has so many times as many jobs.
const GROWTH: usize = 4;
const FAST: Duration = Duration::from_secs(1);

impl Control {
    /// Changes the jobs in their order. `report` tells the user of a refusal, and returns its exit code.
    pub(super) fn change_each(
        &self,
        reach: &Reach,
        ids: &[JobSpec],
        wanted: &Change,
        report: impl Fn(&JobSpec, &Refusal) -> u8,
    ) -> u8 {
        let (mut code, mut rest, mut size) = (0, ids, FIRST_JOBS);
        while !rest.is_empty() {
            let (some, began) = (rest.split_off(..size.min(rest.len())).unwrap_or_default(), Instant::now());
            let mut together =
                if some.len() > 1 { block_on(change_together(reach, some, wanted)) } else { Vec::new() }.into_iter();
            size = if began.elapsed() <= FAST { ForEachJob::TARGETS_MAX.min(size * GROWTH) } else { size };
            for id in some {
                let result = together.next().unwrap_or_else(|| block_on(change(reach, wanted.of(target(id)))));
                if let Err(refusal) = self.print_notes(wanted, result) {
                    code = report(id, &refusal);
                }
            }
        }
        code
    }

    /// As in Slurm, the lines of submit filters are printed as errors, also if the change succeeds.
    pub(super) fn print_notes(&self, change: &Change, result: Result<Done, Refusal>) -> Result<(), Refusal> {
        let done = result.inspect_err(|refusal| {
            self.reporter.error(&refusal.filter.message);
            // Slurm's text alone does not say why a job has no script, or cannot be requeued.
            if refusal.error == errno::ESLURM_JOB_SCRIPT_MISSING
                || (matches!(change, Change::Requeue(_)) && refusal.error == errno::ESLURM_NOT_SUPPORTED)
            {
                refusal.before.iter().for_each(|line| self.reporter.error(line));
            }
        })?;
        self.reporter.error(if matches!(change, Change::Update(_)) { done.message.trim_end() } else { "" });
        Ok(())
    }
}

/// A result for each job. There is none if the controller is of 0.6.0, which takes one job at a time.
async fn change_together(reach: &Reach, ids: &[JobSpec], wanted: &Change) -> Vec<Result<Done, Refusal>> {
    let request = ForEachJob { targets: ids.iter().map(target).collect(), change: Some(wanted.clone()) };
    let refusal = match ask(reach, request::Body::ForEachJob(request)).await {
        Ok(reply::Body::JobResults(all)) => return all.results.into_iter().map(result_of).collect(),
        Ok(_) => Refusal::of(&unexpected(), "whether it was done"),
        Err(refusal) if refusal.error == errno::SLURM_UNEXPECTED_MSG_ERROR => return Vec::new(),
        Err(refusal) => refusal,
    };
    vec![Err(refusal); ids.len()]
}

fn result_of(answer: JobResult) -> Result<Done, Refusal> {
    let error = match answer.result {
        Some(job_result::Result::Done(done)) => return Ok(done),
        Some(job_result::Result::Failure(failure)) => CallError::Refused(failure),
        None => unexpected(),
    };
    Err(Refusal::of(&error, "whether it was done"))
}
