//! `MoveStage`: keeps the job ids of both systems apart, from the first import to the last one.

use muster_proto::durable::{MoveStage, SlurmMove};

use crate::cluster::tables::cluster::Cluster;

/// Job ids that are left to Slurm: three months of 100,000 jobs a day.
const JOB_ID_GAP: u32 = 10_000_000;

impl Cluster {
    /// Returns the first job id after the gap. A move that is over does not begin again.
    pub(super) fn note_stage(&mut self, stage: MoveStage, slurm_next_id: u32) -> u32 {
        let mut slurm_move = self.meta.slurm_move.unwrap_or_else(|| {
            let own_job_id = if stage.is_last { self.meta.next_job_id } else { self.end_of_gap(slurm_next_id) };
            SlurmMove { own_job_id, ..SlurmMove::default() }
        });
        slurm_move.oldest_job_id = stage.oldest_job_id;
        slurm_move.is_over |= stage.is_last;
        self.meta.slurm_move = Some(slurm_move);
        self.meta.next_job_id = self.meta.next_job_id.max(slurm_move.own_job_id);
        slurm_move.own_job_id
    }

    /// A `FirstJobId` above Slurm's ids is the operator's choice. Otherwise Slurm gets at most half of the ids that are left.
    fn end_of_gap(&self, slurm_next_id: u32) -> u32 {
        let (first, last) = self.settings().map_or((1, u32::MAX), |it| (it.first_job_id, it.max_job_id));
        if first > slurm_next_id {
            return first;
        }
        let next = self.meta.next_job_id;
        next + JOB_ID_GAP.min(last.saturating_sub(next) / 2)
    }
}
