//! The past jobs that a query takes, still encoded. A controller cannot afford a long history in decoded form.

use std::collections::BTreeMap;

use prost::DecodeError;

use super::history::Run;
use super::history_query::{RunQuery, place};
use super::job::Job;
use super::packed::PackedJobs;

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

impl PackedRuns {
    /// Decodes each job once.
    pub fn select(query: RunQuery, packed: PackedJobs) -> Result<Self, DecodeError> {
        let (mut failure, mut places, mut line_count) = (None, Vec::new(), 0);
        for (at, job) in packed.jobs(&mut failure).enumerate().filter(|(_, job)| query.takes(job)) {
            let (place, lines) = (place(&job), query.lines(vec![job]).len());
            places.extend((lines > 0).then_some((place, at)));
            line_count += lines;
        }
        places.sort_unstable();
        let positions = places.into_iter().map(|(_, at)| at).collect();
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
