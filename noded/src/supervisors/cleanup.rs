//! Ending what is left of attempts and steps from outside of their supervisors.
//!
//! May wait: it runs on the spool's thread.

use std::time::Duration;

use muster_model::agent::{AttemptKey, Input, StepKey};
use tokio::io::{copy, sink};
use tokio::time::{sleep, timeout};
use tracing::info;

use super::context::Context;
use crate::containment::emptying::{Emptying, Target};
use crate::containment::own_step::marker;
use crate::spool::{exit_record, step_socket};

/// Between two looks at a supervisor that still has output for srun.
const LOOK_AGAIN: Duration = Duration::from_millis(50);

/// Returns once nothing of the attempt lives. If that takes longer than `UnkillableStepTimeout`, it is reported.
pub(super) async fn end_attempt(context: &Context, attempt: AttemptKey) {
    let steps = match timeout(context.kill_timeout(), context.steps_of(attempt)).await {
        Ok(steps) => steps,
        Err(_) => {
            let drain_reason = "Kill task failed: cannot list the steps in the spool".to_owned();
            context.report(Input::KillFailed { attempt, drain_reason }).await;
            context.steps_of(attempt).await
        }
    };
    let target = Target {
        directories: steps.map(|step| context.directory(step)).collect(),
        marker: format!("{}/{attempt}.", context.mark()),
    };
    let mut emptying = Emptying::new(target, context.kill_timeout(), || context.writers.of(attempt));
    let mut is_reported = false;
    while !emptying.round().await {
        if let Some(reason) = emptying.drain_reason()
            && !is_reported
        {
            is_reported = true;
            let drain_reason = reason.to_owned();
            context.report(Input::KillFailed { attempt, drain_reason }).await;
        }
    }
    if is_reported {
        info!("the process that could not be killed has ended");
    }
}

/// The same for a step whose supervisor was killed. Gives up after `UnkillableStepTimeout`: the end of the attempt searches again, and
/// reports.
pub(super) async fn end_step(context: &Context, step: StepKey) {
    let target = Target { directories: vec![context.directory(step)], marker: marker(context.mark(), step) };
    let mut emptying = Emptying::new(target, context.kill_timeout(), Vec::new);
    while !emptying.round().await && emptying.drain_reason().is_none() {}
}

/// Removes the files of a step whose exit is in the journal, as soon as its supervisor is gone. A job may have any
/// number of steps.
///
/// If something of the step may live, its files stay until the attempt is forgotten: they help to find it.
pub(super) async fn remove_ended(context: &Context, step: StepKey) {
    let dir = context.directory(step);
    if exit_record::read(&dir).is_none_or(|record| !record.empty) {
        return;
    }
    while let Ok(mut supervisor) = step_socket::connect(&dir).await {
        // It sends nothing, and closes the connection when it ends, or earlier.
        let _ = copy(&mut supervisor, &mut sink()).await;
        sleep(LOOK_AGAIN).await;
    }
    context.remove_files(step);
}
