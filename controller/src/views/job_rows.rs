//! Makes the rows of a list of jobs. Most waiting jobs differ only in their ids and times, so a row can refer to an
//! earlier one for the rest. That saves the work to compute, encode and decode it.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::state::JobState;
use muster_fields::records::similar_job;
use muster_model::cluster::Job;
use muster_proto::durable::JobRow;
use muster_proto::wire::{JobInfo, ListJobs, SimilarRow};

use super::by_class::CLASSES_MAX;
use super::context::DisplayContext;
use super::{dependency, job, summary};
use crate::context::ReplicaContext;
use crate::listing::ListedRow;

/// A row of a list of jobs.
pub(crate) enum ListedJob {
    Info(Box<JobInfo>),
    Similar(SimilarRow),
}

impl ListedRow for ListedJob {
    fn add_to(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Info(info) => info.add_to(bytes),
            Self::Similar(row) => row.add_to(bytes),
        }
    }
}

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
    /// The last row of the class that has its own record.
    last: EarlierRecord,
}

struct EarlierRecord {
    at: u32,
    job: Arc<Job>,
    /// As it is shown, without its spec.
    row: JobRow,
}

impl<'a> JobRows<'a> {
    pub(super) fn new(member: &'a ReplicaContext, context: DisplayContext, request: &'a ListJobs) -> Self {
        Self { member, context, request, earlier: BTreeMap::new() }
    }

    /// The row of `job`, which gets the position `at` in the list.
    pub(super) fn row(&mut self, job: Arc<Job>, at: u32) -> ListedJob {
        if !self.request.shares_parts || !follows_from_class(&job) {
            return ListedJob::Info(self.whole(&job).into());
        }
        let (class, mut row) = (job.interned().class_number, self.without_spec(&job));
        let Some(earlier) = self.earlier.get_mut(&class) else {
            let info = self.whole(&job);
            if self.earlier.len() == CLASSES_MAX {
                self.earlier.clear();
            }
            let last = EarlierRecord { at, job: job.clone(), row };
            self.earlier.insert(class, EarlierRows { job, spec_of: at, info_of: at, last });
            return ListedJob::Info(info.into());
        };
        let shares_spec = std::ptr::eq(job.interned(), earlier.job.interned())
            || (self.request.brief && summary::differ_only_in_name(job.spec(), earlier.job.spec()));
        if shares_spec
            && self.request.shares_records
            && self.request.packed
            && let Some(mut similar) = similar_job(&mut row, &earlier.last.row, earlier.last.at)
        {
            similar.name = other_name(&job, &earlier.last.job);
            return ListedJob::Similar(SimilarRow { job: Some(similar) });
        }
        let mut info = JobInfo { row: Some(row.clone()), info_of: Some(earlier.info_of), ..JobInfo::default() };
        if shares_spec {
            (info.spec_of, info.name) = (Some(earlier.spec_of), other_name(&job, &earlier.job));
        } else {
            let spec = if self.request.brief { summary::spec(job.spec()) } else { job::spec(&self.context, &job) };
            info.row.get_or_insert_default().spec = Some(Box::new(spec));
            (earlier.job, earlier.spec_of) = (job.clone(), at);
        }
        earlier.last = EarlierRecord { at, job, row };
        ListedJob::Info(info.into())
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

/// The name of `job`, unless `earlier` has it too.
fn other_name(job: &Job, earlier: &Job) -> Option<String> {
    let is_same = std::ptr::eq(job.interned(), earlier.interned()) || job.spec().name == earlier.spec().name;
    (!is_same).then(|| job.spec().name.clone())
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
