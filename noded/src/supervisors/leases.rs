//! Tells the guards of steps of each renewal of the node's lease, and remembers a kill that came late.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, OnceLock};

use muster_model::agent::StepKey;
use muster_proto::durable::StepExit;
use tracing::error;

use crate::containment::own_step::marker;
use crate::host::since_boot_ms;
use crate::step_protocol::lease_page::LeasePage;
use crate::step_protocol::messages::KILLED_LATE;

/// See the module.
#[derive(Default)]
pub(super) struct Leases {
    guards: Mutex<BTreeMap<StepKey, Guard>>,
    late_kill: OnceLock<String>,
}

struct Guard {
    pid: i32,
    /// Looked for at each renewal until it is found.
    page: Option<LeasePage>,
}

impl Leases {
    /// The guard of a step was started, or found after a restart.
    pub(super) fn add(&self, step: StepKey, pid: i32) {
        self.guards().insert(step, Guard { pid, page: None });
    }

    /// Touches no file of the spool. `mark` is that of the spool.
    pub(super) fn renew(&self, mark: &str, until_ms: u64) {
        for (step, guard) in self.guards().iter_mut() {
            guard.page = guard.page.take().or_else(|| LeasePage::of_guard(guard.pid, &marker(mark, *step)));
            if let Some(page) = guard.page.as_ref().filter(|page| !page.has_ended(since_boot_ms())) {
                page.extend(until_ms);
            }
        }
    }

    pub(super) fn on_exit(&self, step: StepKey, exit: &StepExit) {
        self.guards().remove(&step);
        if exit.void && exit.error.starts_with(KILLED_LATE) {
            error!("ALERT: a job may have run twice at the same time. {}", exit.error);
            self.late_kill.get_or_init(|| format!("{}; restart muster-noded", exit.error));
        }
    }

    /// Whether a step was started whose exit is not known.
    pub(super) fn has_steps(&self) -> bool {
        !self.guards().is_empty()
    }

    /// The reason for which this node is drained until the daemon restarts.
    pub(super) fn late_kill(&self) -> Option<String> {
        self.late_kill.get().cloned()
    }

    fn guards(&self) -> MutexGuard<'_, BTreeMap<StepKey, Guard>> {
        self.guards.lock().expect("no holder of this lock panics")
    }
}
