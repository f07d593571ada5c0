//! A job's record as its difference from another one. Jobs that wait in a row differ only in their ids, times and priority.

use muster_proto::durable::JobRow;
use muster_proto::wire::SimilarJob;

/// The numbers in which similar records differ.
#[derive(Clone, Copy, Default)]
pub(super) struct OwnNumbers([u64; 7]);

/// The difference of `row` from `earlier`, which has the position `at`. `None`: they differ in more than their own numbers.
pub fn similar_job(row: &mut JobRow, earlier: &JobRow, at: u32) -> Option<SimilarJob> {
    let (own, other) = (OwnNumbers::of(row), OwnNumbers::of(earlier));
    other.store(row);
    let is_similar = row == earlier;
    own.store(row);
    let [sluid, job_id, submit_ms, eligible_ms, accrue_ms, last_sched_ms, priority] =
        std::array::from_fn(|at| own.0[at].wrapping_sub(other.0[at]).cast_signed());
    let job =
        SimilarJob { row: at, sluid, job_id, submit_ms, eligible_ms, accrue_ms, last_sched_ms, priority, name: None };
    is_similar.then_some(job)
}

impl OwnNumbers {
    pub(super) fn of(row: &JobRow) -> Self {
        let (job_id, priority) = (row.job_id.into(), row.priority.into());
        Self([row.sluid, job_id, row.submit_ms, row.eligible_ms, row.accrue_ms, row.last_sched_ms, priority])
    }

    /// The numbers of `job`, if these are the numbers of its earlier row.
    pub(super) fn plus(self, job: &SimilarJob) -> Self {
        let more =
            [job.sluid, job.job_id, job.submit_ms, job.eligible_ms, job.accrue_ms, job.last_sched_ms, job.priority];
        Self(std::array::from_fn(|at| self.0[at].wrapping_add_signed(more[at])))
    }

    pub(super) fn store(self, row: &mut JobRow) {
        let (job_id, priority);
        [row.sluid, job_id, row.submit_ms, row.eligible_ms, row.accrue_ms, row.last_sched_ms, priority] = self.0;
        (row.job_id, row.priority) = (job_id as u32, priority as u32);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_difference_restores_the_record_and_covers_nothing_else() {
        let earlier = JobRow { sluid: u64::MAX, job_id: 9, priority: 1, submit_ms: 5, reason: 3, ..JobRow::default() };
        let later = JobRow { sluid: 0, job_id: 1, priority: u32::MAX, eligible_ms: 7, accrue_ms: 8, ..earlier.clone() };
        let (mut asked, mut restored) = (later.clone(), earlier.clone());
        let difference = similar_job(&mut asked, &earlier, 0).unwrap();
        OwnNumbers::of(&earlier).plus(&difference).store(&mut restored);
        assert_eq!([&asked, &restored], [&later, &later]);
        assert_eq!(similar_job(&mut JobRow { reason: 4, ..later }, &earlier, 0), None);
    }
}
