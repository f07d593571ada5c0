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

impl Guard {
    fn find_page(&mut self, mark: &str, step: StepKey) -> Option<&LeasePage> {
        if self.page.is_none() {
            self.page = LeasePage::of_guard(self.pid, &marker(mark, step));
        }
        self.page.as_ref()
    }
}

impl Leases {
    /// The guard of a step was started, or found after a restart.
    pub(super) fn add(&self, step: StepKey, pid: i32) {
        self.guards().insert(step, Guard { pid, page: None });
    }

    /// Touches no file of the spool. `mark` is that of the spool.
    pub(super) fn renew(&self, mark: &str, until_ms: u64) {
        for (step, guard) in self.guards().iter_mut() {
            if let Some(page) = guard.find_page(mark, *step).filter(|page| !page.has_ended(since_boot_ms())) {
                page.extend(until_ms);
            }
        }
    }

    /// Follows [`Self::renew`], which has found the pages.
    pub(super) fn allow_thaw(&self, steps: &[StepKey], until_ms: u64) {
        let guards = self.guards();
        for page in steps.iter().filter_map(|step| guards.get(step)?.page.as_ref()) {
            page.allow_thaw(until_ms);
        }
    }

    pub(super) fn on_exit(&self, step: StepKey, exit: &StepExit) {
        self.guards().remove(&step);
        if exit.void && exit.error.starts_with(KILLED_LATE) {
            error!("ALERT: a job may have run twice at the same time. {}", exit.error);
            self.late_kill.get_or_init(|| format!("{}; restart muster-noded", exit.error));
        }
    }

    /// Whether a step was started that has neither ended nor been frozen.
    pub(super) fn has_running_steps(&self, mark: &str) -> bool {
        self.guards().iter_mut().any(|(step, guard)| !guard.find_page(mark, *step).is_some_and(LeasePage::is_frozen))
    }

    /// The reason for which this node is drained until the daemon restarts.
    pub(super) fn late_kill(&self) -> Option<String> {
        self.late_kill.get().cloned()
    }

    fn guards(&self) -> MutexGuard<'_, BTreeMap<StepKey, Guard>> {
        self.guards.lock().expect("no holder of this lock panics")
    }
}
