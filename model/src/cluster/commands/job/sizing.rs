//! Applies the rules of [`partition_sizing`] at a submit, an update and a start.

use std::borrow::Cow;

use muster_dialect::state::JobState;
use muster_proto::durable::JobSpec;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::policy::partition_sizing;

impl Cluster {
    pub(super) fn size_new_request(&self, spec: &mut JobSpec) {
        partition_sizing::size_new(&mut spec.request, &spec.policy.partitions, self.borrow_inventory());
    }

    /// `spec` is that of `job` after an update.
    pub(super) fn size_changed_request(&self, job: &Job, spec: &mut JobSpec) {
        let has_new_request = spec.request != *job.request();
        let partitions = &spec.policy.partitions;
        if job.state() == JobState::Pending && (has_new_request || *partitions != job.spec().policy.partitions) {
            partition_sizing::size_changed(&mut spec.request, job.request(), partitions, self.borrow_inventory());
        }
    }

    /// The job starts in this partition.
    pub(crate) fn size_started_request(&mut self, sluid: u64, partition: &str) {
        let inventory = self.borrow_inventory();
        let Some((job, partition)) = self.jobs.get(sluid).zip(inventory.partitions.get(partition)) else { return };
        let Cow::Owned(request) = partition_sizing::in_partition(job.request(), partition, inventory) else { return };
        if request != *job.request() {
            self.edit_job_and_spec(sluid, |_, spec| spec.request = request);
        }
    }
}
