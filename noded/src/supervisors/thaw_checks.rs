//! Finds steps that stay frozen although they may run. The permission to thaw does not reach a step whose guard was killed,
//! and a supervisor that hangs does not act on it.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_model::agent::{Input, StepKey};
use tokio::time::sleep;
use tracing::warn;

use super::context::Context;
use crate::spool::step_directory;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A step has failed to thaw if it is frozen so many times in a row, which takes five seconds. They are counted, because a
/// stall of the whole machine says nothing about the supervisor.
const POLLS_MAX: u32 = 50;

/// The steps that are being checked.
#[derive(Default)]
pub(super) struct ThawChecks(Mutex<BTreeSet<StepKey>>);

impl ThawChecks {
    /// Returns whether the caller has to run [`check`]. A step has one check at a time, also while the spool hangs.
    pub(super) fn begin(&self, step: StepKey) -> bool {
        self.steps().insert(step)
    }

    fn steps(&self) -> MutexGuard<'_, BTreeSet<StepKey>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Tells the agent if the step does not thaw.
///
/// May wait: it runs on the spool's thread.
pub(super) async fn check(context: &Context, step: StepKey) {
    if stays_frozen(context, step).await {
        warn!("the step does not thaw, so its run ends: its guard was killed, or its supervisor hangs");
        context.report(Input::ThawFailed { step }).await;
    }
    context.thaw_checks.steps().remove(&step);
}

async fn stays_frozen(context: &Context, step: StepKey) -> bool {
    // May wait: it runs on the spool's thread.
    let Some(launch) = step_directory::launch(&context.directory(step)) else { return false };
    let Some(cgroups) = launch.cgroups() else { return false };
    let is_frozen = || context.leases.may_be_frozen(step) && cgroups.is_frozen();
    for _ in 0..POLLS_MAX {
        if !is_frozen() {
            return false;
        }
        sleep(POLL_INTERVAL).await;
    }
    is_frozen()
}
