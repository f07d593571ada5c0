//! The length of the queue during the last day.

use std::sync::Arc;
use std::time::Duration;

use muster_dialect::state::JobState;
use muster_fields::Problem;
use schemars::JsonSchema;
use serde::Serialize;

use crate::context::ControllerContext;
use crate::rest::answer::Answer;
use crate::rest::call::RestCall;
use crate::services::queue_samples::{QueueSample, SAMPLE_S};
use crate::state::PART_RECORDS;

/// Each controller takes its own samples, and keeps them in memory. So they begin at its start.
#[derive(Serialize, JsonSchema)]
pub(super) struct QueueHistory {
    /// One for each minute, the oldest first.
    samples: Vec<QueueSample>,
}

pub(super) async fn history(call: &mut RestCall) -> Result<Answer, Problem> {
    Ok(Answer::own(&QueueHistory { samples: call.controller.queue_samples.all() }))
}

/// Runs for as long as the controller serves the REST API.
pub(crate) async fn sample_queue_loop(controller: Arc<ControllerContext>) {
    loop {
        if let Some(sample) = sample(&controller).await {
            controller.queue_samples.add(sample);
        }
        tokio::time::sleep(Duration::from_secs(SAMPLE_S)).await;
    }
}

/// Each task of an array counts. `PrivateData` hides no total of the cluster, as in `sdiag`.
async fn sample(controller: &ControllerContext) -> Option<QueueSample> {
    let member = controller.member()?;
    let mut sample = QueueSample { time_s: member.now_ms() / 1_000, running: 0, pending: 0 };
    let mut last = 0;
    loop {
        let part = member.local.take(|cluster| cluster.jobs.after(last).take(PART_RECORDS).cloned().collect());
        for job in &part {
            match job.state() {
                JobState::Running => sample.running += 1,
                JobState::Pending => sample.pending += job.pending_task_count().max(1),
                _ => {}
            }
        }
        match part.last() {
            Some(job) if part.len() == PART_RECORDS => last = job.sluid(),
            _ => return Some(sample),
        }
        tokio::task::yield_now().await;
    }
}
