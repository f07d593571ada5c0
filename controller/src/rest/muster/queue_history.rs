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

/// Each controller takes its own samples, and keeps them in memory. So they begin at its start.
#[derive(Serialize, JsonSchema)]
pub(super) struct QueueHistory {
    /// One for each minute, the oldest first. The last one is of this moment.
    samples: Vec<QueueSample>,
}

pub(super) async fn history(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut samples = call.controller.queue_samples.all();
    samples.extend(sample(&call.controller));
    Ok(Answer::own(&QueueHistory { samples }))
}

/// Runs for as long as the controller serves the REST API.
pub(crate) async fn sample_queue_loop(controller: Arc<ControllerContext>) {
    loop {
        tokio::time::sleep(Duration::from_secs(SAMPLE_S)).await;
        if let Some(sample) = sample(&controller) {
            controller.queue_samples.add(sample);
        }
    }
}

/// The numbers are those of `sdiag`, which every user may read.
fn sample(controller: &ControllerContext) -> Option<QueueSample> {
    let member = controller.member()?;
    let time_s = member.now_ms() / 1_000;
    Some(member.local.read(|cluster| QueueSample {
        time_s,
        running: cluster.jobs.active().filter(|job| job.state() == JobState::Running).count() as u64,
        pending: cluster.jobs.startable_count() as u64,
    }))
}
