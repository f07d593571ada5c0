//! Keeps the priority of a restart out of every decision but the order of the queue.

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    /// The priority that preemption and the commands of users compare with others.
    pub(crate) fn compared_priority(&self, job: &Job) -> u32 {
        job.ordinary_priority(&self.priorities(), self.now_ms())
    }

    /// Something other than a fault puts the job back, so it waits with its own priority.
    pub(crate) fn forfeit_priority(&mut self, sluid: u64) {
        let has_asked = self.jobs.get(sluid).is_some_and(|job| job.spec().expedite || job.spec().auto_resume);
        if has_asked {
            self.edit_attempt(sluid, |attempt| attempt.forfeits_priority = true);
        }
    }
}
