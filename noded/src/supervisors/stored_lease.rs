//! The end of the node's lease for supervisors that are being started, and its copy in the spool.
//!
//! The start of a step can hang. Its supervisor then takes the newest end from the file. But if the lease has run out
//! in the meantime, the job may already run elsewhere. So the file gets no renewal until the steps of that time have ended.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use muster_model::agent::{NO_END, StepKey};
use tracing::error;

use crate::host;
use crate::spool::lease_file;

/// Times are those of the boot-time clock, ms.
#[derive(Default)]
pub(super) struct StoredLease(Mutex<State>);

#[derive(Default)]
struct State {
    /// 0: it was not renewed since this daemon started.
    until_ms: u64,
    written_ms: u64,
    /// The cluster has no lease on record for this node, and is not about to get one.
    is_unrecorded: bool,
    /// Steps that were ordered and have not ended.
    steps: BTreeSet<StepKey>,
    /// Those among them whose lease has run out.
    expired: BTreeSet<StepKey>,
}

impl StoredLease {
    /// 0: the node has no lease.
    pub(super) fn until_ms(&self) -> u64 {
        let until_ms = self.state().until_ms;
        if until_ms == NO_END { 0 } else { until_ms }
    }

    pub(super) fn is_relied_on(&self) -> bool {
        !self.state().is_unrecorded
    }

    pub(super) fn set_relied_on(&self, is_relied_on: bool) {
        self.state().is_unrecorded = !is_relied_on;
    }

    pub(super) fn renew(&self, until_ms: u64, now_ms: u64) {
        let mut state = self.state();
        if state.until_ms != 0 && now_ms >= state.until_ms {
            state.expired = state.steps.clone();
        }
        state.until_ms = until_ms;
    }

    pub(super) fn on_ordered(&self, step: StepKey) {
        self.state().steps.insert(step);
    }

    pub(super) fn on_thawed(&self, steps: &[StepKey]) {
        let mut state = self.state();
        for step in steps {
            state.expired.remove(step);
        }
    }

    pub(super) fn on_exit(&self, step: StepKey) {
        let mut state = self.state();
        state.steps.remove(&step);
        state.expired.remove(&step);
    }

    /// Writes the file if it lacks a renewal.
    ///
    /// Blocks: it writes into the spool.
    pub(super) fn write_lease_file(&self, spool: &Path) {
        let state = self.state();
        let until_ms = state.until_ms;
        let is_due = until_ms != state.written_ms && state.expired.is_empty();
        drop(state);
        if !is_due {
            return;
        }
        match lease_file::write(spool, &host::boot_id(), until_ms) {
            Ok(()) => self.state().written_ms = until_ms,
            Err(e) => error!("cannot write the renewed lease; a restart of this daemon would end its steps early: {e}"),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use muster_model::agent::AttemptKey;

    use super::*;

    #[test]
    fn a_step_whose_lease_has_run_out_finds_no_renewal_in_the_file() {
        let spool = tempfile::tempdir().unwrap();
        let lease = StoredLease::default();
        let in_file = || {
            lease.write_lease_file(spool.path());
            lease_file::read(spool.path(), &host::boot_id())
        };
        let step = StepKey { attempt: AttemptKey { sluid: 7, attempt: 1 }, step: 0 };
        lease.renew(100, 50);
        lease.on_ordered(step);
        lease.renew(200, 99);
        assert_eq!(in_file(), Some(200));

        lease.renew(400, 200);
        assert_eq!((in_file(), lease.until_ms()), (Some(200), 400));
        lease.on_exit(step);
        assert_eq!(in_file(), Some(400));
    }
}
