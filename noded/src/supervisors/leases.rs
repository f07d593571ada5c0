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
    /// Whether the step began with a lease. Otherwise nothing ends it, and the cluster knows that.
    has_lease: bool,
    /// Looked for at each renewal until it is found.
    page: Option<LeasePage>,
    /// What the supervisor was last told. A suspension freezes the step too.
    is_suspended: bool,
}

impl Guard {
    fn find_page(&mut self, mark: &str, step: StepKey) -> Option<&LeasePage> {
        if self.page.is_none() {
            self.page = LeasePage::of_guard(self.pid, &marker(mark, step));
        }
        self.page.as_ref()
    }

    /// A step keeps the end that it was given before `LeaseSec` was lowered, and the cluster waits for that.
    fn end_ms(&mut self, mark: &str, step: StepKey, node_until_ms: u64) -> Option<u64> {
        if !self.has_lease {
            return None;
        }
        match self.find_page(mark, step) {
            Some(page) if page.is_frozen() => None,
            Some(page) => Some(page.until_ms().max(node_until_ms)),
            None => Some(node_until_ms),
        }
    }
}

impl Leases {
    /// The guard of a step was started, or found after a restart.
    pub(super) fn add(&self, step: StepKey, pid: i32, has_lease: bool) {
        self.guards().insert(step, Guard { pid, has_lease, page: None, is_suspended: false });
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

    pub(super) fn set_suspended(&self, step: StepKey, is_suspended: bool) {
        if let Some(guard) = self.guards().get_mut(&step) {
            guard.is_suspended = is_suspended;
        }
    }

    /// Whether the step may be frozen because of the lease alone. A guard that was killed has no page to show that.
    pub(super) fn may_be_frozen(&self, step: StepKey) -> bool {
        let guards = self.guards();
        let Some(guard) = guards.get(&step) else { return true };
        guard.has_lease && !guard.is_suspended && guard.page.as_ref().is_none_or(LeasePage::is_frozen)
    }

    pub(super) fn on_exit(&self, step: StepKey, exit: &StepExit) {
        self.guards().remove(&step);
        if exit.void && exit.error.starts_with(KILLED_LATE) {
            error!("ALERT: a job may have run twice at the same time. {}", exit.error);
            self.late_kill.get_or_init(|| format!("{}; restart muster-noded", exit.error));
        }
    }

    /// The first moment at which a step that runs must have stopped. `until_ms` is the end of the node's lease.
    pub(super) fn first_end_ms(&self, mark: &str, until_ms: u64) -> Option<u64> {
        self.guards().iter_mut().filter_map(|(step, guard)| guard.end_ms(mark, *step, until_ms)).min()
    }

    /// The reason for which this node is drained until the daemon restarts.
    pub(super) fn late_kill(&self) -> Option<String> {
        self.late_kill.get().cloned()
    }

    fn guards(&self) -> MutexGuard<'_, BTreeMap<StepKey, Guard>> {
        self.guards.lock().expect("no holder of this lock panics")
    }
}

#[cfg(test)]
mod tests {
    use muster_model::agent::AttemptKey;

    use super::*;

    #[test]
    fn a_step_may_be_frozen_unless_its_page_or_a_suspension_says_otherwise() {
        let step = StepKey { attempt: AttemptKey { sluid: 8, attempt: 1 }, step: 0 };
        let leases = Leases::default();
        leases.add(step, std::process::id() as i32, true);
        assert!(leases.may_be_frozen(step), "its guard has no page");
        leases.set_suspended(step, true);
        assert!(!leases.may_be_frozen(step));
        leases.set_suspended(step, false);

        let (page, _file) = LeasePage::create(&marker("own", step), 300).unwrap();
        leases.renew("own", 300);
        assert!(!leases.may_be_frozen(step));
        assert!(page.on_frozen() && leases.may_be_frozen(step));
        leases.allow_thaw(&[step], 900);
        assert!(leases.may_be_frozen(step), "its supervisor has not acted yet");
        assert!(page.revive(400) && !leases.may_be_frozen(step));
    }

    #[test]
    fn each_step_must_stop_at_the_end_of_its_own_lease() {
        let step = |step| StepKey { attempt: AttemptKey { sluid: 7, attempt: 1 }, step };
        let pid = std::process::id() as i32;
        let leases = Leases::default();
        leases.add(step(0), pid, false);
        assert_eq!(leases.first_end_ms("own", 100), None, "it began without a lease");

        let (page, _file) = LeasePage::create(&marker("own", step(1)), 300).unwrap();
        leases.add(step(1), pid, true);
        assert_eq!(leases.first_end_ms("own", 100), Some(300), "it began with a longer lease");
        assert_eq!(leases.first_end_ms("own", 400), Some(400), "the node's lease was renewed");
        assert!(page.on_frozen());
        assert_eq!(leases.first_end_ms("own", 100), None, "it is frozen");

        leases.add(step(2), pid, true);
        assert_eq!(leases.first_end_ms("own", 100), Some(100), "its guard has no page yet");
    }
}
