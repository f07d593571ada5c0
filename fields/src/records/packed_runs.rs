//! The past jobs that a query takes, still encoded. A controller cannot afford a long history in decoded form.

use std::collections::BTreeMap;

use prost::DecodeError;

use super::history::Run;
use super::history_query::{RunQuery, place};
use super::job::Job;
use super::packed::PackedJobs;
use super::reused_ids::Submission;

/// In the order of their submission.
pub struct PackedRuns {
    query: RunQuery,
    packed: PackedJobs,
    /// In `packed`.
    positions: Vec<usize>,
    /// Of all jobs and their steps.
    pub line_count: usize,
    /// The stored scripts that were asked for, by SLUID.
    pub scripts: BTreeMap<u64, String>,
}

/// What the selection needs of a job that has passed the filters.
struct TakenJob {
    place: (u64, u64, u64),
    position: usize,
    submission: Submission,
    line_count: usize,
}

impl PackedRuns {
    /// Decodes each job once.
    pub fn select(query: RunQuery, packed: PackedJobs) -> Result<Self, DecodeError> {
        let mut failure = None;
        let mut taken = Vec::new();
        for (position, job) in packed.jobs(&mut failure).enumerate().filter(|(_, job)| query.takes(job)) {
            let (place, submission) = (place(&job), Submission::of(&job));
            taken.push(TakenJob { place, position, submission, line_count: query.lines(vec![job]).len() });
        }
        query.drop_duplicates(&mut taken, |job| job.submission);
        taken.retain(|job| job.line_count > 0);
        taken.sort_unstable_by_key(|job| (job.place, job.position));
        let line_count = taken.iter().map(|job| job.line_count).sum();
        let positions = taken.iter().map(|job| job.position).collect();
        failure.map_or(Ok(Self { query, packed, positions, line_count, scripts: BTreeMap::new() }), Err)
    }

    pub fn jobs(&self) -> impl ExactSizeIterator<Item = Job> {
        (0..self.positions.len()).map(|at| self.job(at))
    }

    /// At least one line.
    pub(crate) fn lines(&self, at: usize) -> Vec<Run> {
        self.query.lines(vec![self.job(at)])
    }

    fn job(&self, at: usize) -> Job {
        let mut job = self.packed.reader(false).get(self.positions[at]).expect("`select` has decoded it").clone();
        job.stored_script = self.scripts.get(&job.row.sluid).cloned().unwrap_or_default();
        self.query.truncate(&mut job);
        job
    }
}
