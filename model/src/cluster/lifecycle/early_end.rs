//! A budget or the end of a reservation ends a job as TIMEOUT, as in Slurm. The run stores that cause, because a longer
//! time limit would not have helped.

use muster_proto::durable::{EarlyEnd, EndCause, early_end::Cause};

use super::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};

impl Cluster {
    pub(crate) fn end_early(&mut self, sluid: u64, cause: Cause) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let runs = |job: &Job| job.live_attempt().is_some_and(|attempt| !is_ending(attempt));
        let running: Vec<u64> = self.jobs.components(job).filter(|it| runs(it)).map(|it| it.sluid()).collect();
        self.end_work(sluid, Ending::of(EndCause::Timeout));
        // The end of one component may end the others, and a job that was preempted before stays preempted.
        for component in running {
            let attempt = self.jobs.get(component).and_then(|job| job.newest_attempt());
            if attempt.is_some_and(|attempt| attempt.cause() == EndCause::Timeout) {
                let early_end = Box::new(EarlyEnd { cause: Some(cause.clone()) });
                self.edit_attempt(component, |attempt| attempt.early_end = Some(early_end));
            }
        }
    }
}
