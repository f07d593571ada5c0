//! Job ids are used again after `MaxJobId`. Of the jobs that match a request, only the newest with each id counts
//! (sacct(1), `--duplicates`). So this rule comes after all filters.

use std::collections::{BTreeMap, BTreeSet};

use super::job::Job;

/// Tells the records with one id apart. The newest of them is the greatest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Submission {
    pub submit_ms: u64,
    /// `JobIDRaw`.
    own: UniqueId,
    /// The id that all tasks of an array, or all components, share.
    pub(crate) family: UniqueId,
}

/// A job id, and the SLUID of the record that it was given to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct UniqueId {
    sluid: u64,
    job_id: u32,
}

impl Submission {
    pub fn of(job: &Job) -> Self {
        let row = &job.row;
        let own = UniqueId { sluid: row.sluid, job_id: row.job_id };
        let family = if row.array_job_id != 0 {
            UniqueId { sluid: row.array_sluid, job_id: row.array_job_id }
        } else if row.het_job_id != 0 {
            // The SLUIDs of components are as far apart as their ids.
            let sluid = row.sluid.wrapping_add(row.het_job_id.into()).wrapping_sub(row.job_id.into());
            UniqueId { sluid, job_id: row.het_job_id }
        } else {
            own
        };
        Self { submit_ms: row.submit_ms, own, family }
    }

    /// `JobIDRaw`.
    pub fn job_id(&self) -> u32 {
        self.own.job_id
    }
}

/// Drops each record whose own id, or that of its family, was given to a newer one. All jobs are of one cluster.
pub fn keep_newest_of_each_id<T>(jobs: &mut Vec<T>, submission_of: impl Fn(&T) -> Submission) {
    keep_newest(jobs, &submission_of, |submission| submission.own);
    keep_newest(jobs, &submission_of, |submission| submission.family);
}

fn keep_newest<T>(jobs: &mut Vec<T>, submission_of: &impl Fn(&T) -> Submission, id_of: fn(Submission) -> UniqueId) {
    let reused = reused_ids(jobs.iter().map(|job| id_of(submission_of(job))).collect());
    let mut newest: BTreeMap<u32, Submission> = BTreeMap::new();
    for submission in jobs.iter().map(submission_of).filter(|it| reused.contains(&id_of(*it).job_id)) {
        let known = newest.entry(id_of(submission).job_id).or_insert(submission);
        *known = submission.max(*known);
    }
    jobs.retain(|job| {
        let id = id_of(submission_of(job));
        newest.get(&id.job_id).is_none_or(|newest| id_of(*newest) == id)
    });
}

/// The job ids that several records have. Most listings have none, so no map of all ids is needed.
fn reused_ids(mut ids: Vec<UniqueId>) -> BTreeSet<u32> {
    ids.sort_unstable_by_key(|id| id.job_id);
    let with_same_id = ids.chunk_by(|one, other| one.job_id == other.job_id);
    with_same_id.filter(|ids| ids.iter().any(|id| *id != ids[0])).map(|ids| ids[0].job_id).collect()
}
