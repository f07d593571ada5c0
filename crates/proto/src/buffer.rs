//! What follows from the phase of a burst buffer.

use crate::durable::{BufferPhase, JobRow, JobSpec};

impl BufferPhase {
    /// The function of `burst_buffer.lua`. `None`: the buffer waits for its job.
    pub fn function(self) -> Option<&'static str> {
        Some(match self {
            Self::Complete | Self::StagedIn | Self::Running => return None,
            Self::Setup => "slurm_bb_setup",
            Self::DataIn => "slurm_bb_data_in",
            Self::TestDataIn => "slurm_bb_test_data_in",
            Self::RealSize => "slurm_bb_real_size",
            Self::Paths => "slurm_bb_paths",
            Self::PreRun => "slurm_bb_pre_run",
            Self::PostRun => "slurm_bb_post_run",
            Self::DataOut => "slurm_bb_data_out",
            Self::TestDataOut => "slurm_bb_test_data_out",
            Self::Teardown => "slurm_bb_job_teardown",
        })
    }

    /// `BurstBufferState`
    pub fn state(self) -> &'static str {
        match self {
            Self::Complete => "complete",
            Self::Setup | Self::DataIn | Self::TestDataIn | Self::RealSize => "staging-in",
            Self::StagedIn => "staged-in",
            Self::Paths | Self::PreRun => "pre-run",
            Self::Running => "running",
            Self::PostRun => "post-run",
            Self::DataOut | Self::TestDataOut => "staging-out",
            Self::Teardown => "teardown",
        }
    }

    /// The job waits for it, without nodes.
    pub fn is_stage_in(self) -> bool {
        (Self::Setup..Self::StagedIn).contains(&self)
    }

    /// The job is placed, and its nodes wait for it.
    pub fn is_pre_run(self) -> bool {
        (Self::Paths..Self::Running).contains(&self)
    }

    /// The run is over, and its data is not back yet.
    pub fn is_stage_out(self) -> bool {
        (Self::PostRun..Self::Teardown).contains(&self)
    }
}

impl JobRow {
    /// `Complete` also if it never had a buffer.
    pub fn buffer_phase(&self) -> BufferPhase {
        self.buffer.as_ref().map_or(BufferPhase::Complete, |buffer| buffer.phase())
    }

    /// From the beginning of the stage-in to the end of the teardown.
    pub fn has_buffer(&self) -> bool {
        self.buffer_phase() != BufferPhase::Complete
    }
}

impl JobSpec {
    /// Empty without a burst buffer.
    pub fn buffer_directives(&self) -> &str {
        self.burst_buffer.as_ref().map_or("", |request| &request.directives)
    }

    /// Empty without a pool.
    pub fn buffer_pool(&self) -> &str {
        self.burst_buffer.as_ref().map_or("", |request| &request.pool)
    }
}
