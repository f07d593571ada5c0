//! Makes the rows of a list of jobs. Most waiting jobs differ only in their ids and times, so a row can refer to an
//! earlier one for the rest. That saves the work to compute, encode and decode it.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::state::JobState;
use muster_model::cluster::Job;
use muster_proto::durable::JobRow;
use muster_proto::wire::{JobInfo, ListJobs};

use super::by_class::CLASSES_MAX;
use super::context::DisplayContext;
use super::{dependency, job, summary};
use crate::context::ReplicaContext;

/// The state of one list while its rows are made.
pub(super) struct JobRows<'a> {
    member: &'a ReplicaContext,
    context: DisplayContext,
    request: &'a ListJobs,
    /// By the number of the job class.
    earlier: BTreeMap<u64, EarlierRows>,
}

/// Positions of rows that other jobs of a class can refer to.
struct EarlierRows {
    /// The job of the row `spec_of`.
    job: Arc<Job>,
    spec_of: u32,
    info_of: u32,
}

impl<'a> JobRows<'a> {
    pub(super) fn new(member: &'a ReplicaContext, context: DisplayContext, request: &'a ListJobs) -> Self {
        Self { member, context, request, earlier: BTreeMap::new() }
    }

    /// The row of `job`, which gets the position `at` in the list.
    pub(super) fn row(&mut self, job: Arc<Job>, at: u32) -> JobInfo {
        if !self.request.shares_parts || !follows_from_class(&job) {
            return self.whole(&job);
        }
        let class = job.interned().class_number;
        let Some(earlier) = self.earlier.get(&class) else {
            let row = self.whole(&job);
            if self.earlier.len() == CLASSES_MAX {
                self.earlier.clear();
            }
            self.earlier.insert(class, EarlierRows { job, spec_of: at, info_of: at });
            return row;
        };
        let mut info =
            JobInfo { row: Some(self.without_spec(&job)), info_of: Some(earlier.info_of), ..JobInfo::default() };
        let is_same = std::ptr::eq(job.interned(), earlier.job.interned());
        if is_same || (self.request.brief && summary::differ_only_in_name(job.spec(), earlier.job.spec())) {
            info.spec_of = Some(earlier.spec_of);
            info.name = (!is_same && job.spec().name != earlier.job.spec().name).then(|| job.spec().name.clone());
            return info;
        }
        let spec = if self.request.brief { summary::spec(job.spec()) } else { job::spec(&self.context, &job) };
        info.row.get_or_insert_default().spec = Some(Box::new(spec));
        self.earlier.insert(class, EarlierRows { job, spec_of: at, info_of: earlier.info_of });
        info
    }

    fn whole(&self, job: &Job) -> JobInfo {
        if self.request.brief {
            return summary::info(&self.context, job);
        }
        let mut info = job::info(&self.context, job);
        info.dependency = dependency::open_text(self.member, job).unwrap_or(info.dependency);
        info.row.get_or_insert_default().association = job.association(&self.context.accounting);
        info
    }

    fn without_spec(&self, job: &Job) -> JobRow {
        match self.request.brief {
            true => summary::row(&self.context, job),
            false => JobRow { association: job.association(&self.context.accounting), ..job::row(&self.context, job) },
        }
    }
}

/// Whether all fields beside the record are the same for the jobs of its class: it waits, has never run, and waits for no other job.
fn follows_from_class(job: &Job) -> bool {
    let spec = job.spec();
    job.state() == JobState::Pending
        && job.row.attempts.is_empty()
        && !job.is_array()
        && spec.dependency.is_none()
        && spec.dependency_text.is_empty()
}
