//! The keepalives of `salloc` and `srun` that this leader has received, for `InactiveLimit`.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

/// The pause that each command has announced until its next keepalive, by the sluid of its job.
#[derive(Default)]
pub(crate) struct Keepalives(Mutex<BTreeMap<u64, Duration>>);

impl Keepalives {
    pub(crate) fn add(&self, sluid: u64, interval: Duration) {
        self.0.lock().expect("no holder of this lock panics").insert(sluid, interval);
    }

    /// Returns the keepalives since the last call.
    pub(crate) fn take(&self) -> BTreeMap<u64, Duration> {
        std::mem::take(&mut *self.0.lock().expect("no holder of this lock panics"))
    }
}
