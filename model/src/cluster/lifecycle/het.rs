//! When the end of a job ends other components of its heterogeneous job. All of them wait, or none does.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{Attempt, EndCause, JobKind};

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};

impl Cluster {
    /// Ends the work of the live attempt. If it is already ending, the first cause stays.
    pub(crate) fn end_work(&mut self, sluid: u64, ending: Ending) {
        let Some((job, attempt)) = self.placed(sluid).filter(|(_, attempt)| !is_ending(attempt)) else { return };
        // A victim that leaves within its grace time is preempted, whatever its exit status.
        let is_victim = (1..=ending.at_ms.unwrap_or(u64::MAX)).contains(&attempt.preempted_ms);
        let is_own_end = matches!(ending.cause, EndCause::Exited | EndCause::OutOfMemory | EndCause::Timeout);
        let ending = match ending.cause {
            _ if is_own_end && is_victim && !ending.is_unknown => {
                Ending { cause: EndCause::Preempted, requeue: attempt.preempt_requeues, ..ending }
            }
            EndCause::Exited if attempt.is_cancelled_by_srun => {
                Ending { cause: EndCause::Cancelled, wait_status: 0, by_uid: Some(job.spec().identity.uid), ..ending }
            }
            _ => ending,
        };
        let ending = self.date_ordered_end(job, ending);
        let ending = self.date_timeout(job, ending);
        let ending = self.requeue_at_shortened_limit(sluid, ending);
        let ending = self.judge_ending(sluid, ending);
        let Some((job, attempt)) = self.placed(sluid) else { return };
        if !job.is_het() || !ends_all(job, attempt, ending) {
            return self.end_own_work(sluid, ending);
        }
        let requeue = ending.requeue && (ending.is_unknown || self.jobs.components(job).all(|it| it.may_requeue()));
        for component in job.components() {
            self.end_own_work(component, Ending { requeue, hold: ending.hold && requeue, ..ending });
            if requeue {
                self.requeue_finished(component);
            }
        }
    }

    /// Ends a job that waits, or that would be requeued when its attempt is over.
    pub(crate) fn end_pending(&mut self, sluid: u64, state: JobState, by_uid: Option<u32>, reason: Reason) {
        for component in self.jobs.get(sluid).map(|job| job.components()).unwrap_or_default() {
            self.end_own_wait(component, state, by_uid, reason);
        }
    }
}

fn ends_all(job: &Job, attempt: &Attempt, ending: Ending) -> bool {
    match ending.cause {
        _ if ending.requeue || attempt.start_ms == 0 => true,
        EndCause::NodeFail | EndCause::LaunchFailed | EndCause::Preempted | EndCause::Requeued => true,
        // Each component of a direct srun ends with its own tasks.
        EndCause::None | EndCause::Exited | EndCause::OutOfMemory => {
            job.row.het_offset == 0 && job.kind() != JobKind::Run
        }
        EndCause::Cancelled | EndCause::Timeout | EndCause::Deadline => job.row.het_offset == 0,
    }
}
