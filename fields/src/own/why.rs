//! Why a job waits.

use muster_proto::wire::JobWhy;
use schemars::JsonSchema;
use serde::Serialize;

/// Why a job does not start, and when it should.
#[derive(Serialize, JsonSchema)]
pub struct Why {
    job_id: u32,
    state: String,
    /// One sentence for each cause.
    causes: Vec<String>,
    /// Jobs before it in the queue.
    jobs_ahead: u64,
    /// Null: not known.
    start_ms: Option<u64>,
    /// True: resources are kept free for this start. False: it cannot be planned to start earlier.
    start_is_planned: bool,
    /// Changes with which it would start now, each with its command.
    would_start_now_with: Vec<String>,
}

impl From<JobWhy> for Why {
    fn from(why: JobWhy) -> Self {
        Self {
            job_id: why.job_id,
            state: why.state,
            causes: why.causes,
            jobs_ahead: why.ahead,
            start_ms: (why.start_ms != 0).then_some(why.start_ms),
            start_is_planned: why.planned,
            would_start_now_with: why.remedies,
        }
    }
}
