//! The lines of `DebugFlags=TraceJobs` and `Steps`: a job or a step after each change.

use muster_dialect::step::StepId;
use muster_model::cluster::Event;
use tracing::{Level, debug, enabled};

use crate::context::ReplicaContext;

pub(crate) fn trace(member: &ReplicaContext, event: &Event) {
    let job = |sluid| member.local.read(|cluster| cluster.jobs.get(sluid).cloned());
    match *event {
        Event::JobChanged { sluid, .. } if enabled!(target: "flag::TraceJobs", Level::DEBUG) => {
            let Some(job) = job(sluid) else { return };
            let (state, reason) = (job.status().long(), job.reason());
            debug!(target: "flag::TraceJobs", job = %job.row.job_text(), %state, ?reason, "TraceJobs");
        }
        Event::StepChanged { sluid, step, .. } if enabled!(target: "flag::Steps", Level::DEBUG) => {
            let Some(job) = job(sluid) else { return };
            let state = job.step(step).map(|step| tracing::field::debug(step.progress.state()));
            debug!(target: "flag::Steps", job = %job.row.job_text(), step = %StepId(step), state, "Steps");
        }
        _ => {}
    }
}
