//! The components of a heterogeneous job are records with consecutive SLUIDs and job ids
//! (docs/internals/policy.md#heterogeneous-jobs). They are created and purged together, so they need no index.

use std::ops::Range;
use std::sync::Arc;

use muster_proto::durable::{JobKind, JobTarget};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::jobs::JobTable;
use crate::policy::Readiness;

impl Job {
    /// Whether it is a component of a heterogeneous job.
    pub fn is_het(&self) -> bool {
        self.row.het_size != 0
    }

    /// SLUIDs of all components, the first one first. Any other job is its own only component.
    pub fn components(&self) -> Range<u64> {
        let first = self.sluid().saturating_sub(self.row.het_offset.into());
        first..first.saturating_add(self.row.het_size.max(1).into())
    }

    /// Whether a batch script runs on one of its nodes.
    pub(crate) fn runs_script(&self) -> bool {
        self.kind() == JobKind::Batch && self.row.het_offset == 0
    }
}

impl JobTable {
    /// The records of [`Job::components`].
    pub fn components<'a>(&'a self, job: &Job) -> impl Iterator<Item = &'a Arc<Job>> + use<'a> {
        job.components().filter_map(|sluid| self.get(sluid))
    }

    /// The one record that `12`, `12_3` or `12+1` names.
    pub fn named(&self, target: &JobTarget) -> Option<&Arc<Job>> {
        let job = self.find(target.sluid, target.job_id, target.array_task)?;
        let Some(offset) = target.het_offset else { return Some(job) };
        self.components(job).nth(offset as usize).filter(|it| it.row.het_job_id == job.row.job_id)
    }
}

impl Cluster {
    /// Whether any component has to wait for reasons of its own. One whose last run is not over counts as held.
    pub fn readiness_of_all(&self, job: &Job) -> Readiness {
        let own = self.readiness(job);
        if !job.is_het() {
            return own;
        }
        self.jobs.components(job).fold(own, |all, other| {
            Readiness { held: all.held || !other.is_startable(), ..all }.and(self.readiness(other))
        })
    }

    /// Whether `target`, which names `job`, means all components of a heterogeneous job.
    pub(crate) fn means_all_components(&self, target: &JobTarget, job: &Job) -> bool {
        let any_id = || self.config().is_some_and(|it| it.conf.scheduler_parameters.contains_key("whole_hetjob"));
        job.is_het() && target.het_offset.is_none() && (job.row.het_offset == 0 || any_id())
    }

    /// The component, if `target` means only one.
    pub(crate) fn single_component(&self, target: &JobTarget) -> Option<&Arc<Job>> {
        self.jobs.named(target).filter(|job| job.is_het() && !self.means_all_components(target, job))
    }
}
