//! The calls of this process that have begun and not returned.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

static CALLS: Mutex<BTreeMap<u64, Call>> = Mutex::new(BTreeMap::new());
static NEXT_NUMBER: AtomicU64 = AtomicU64::new(0);

/// Something outside the process that does not answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hang {
    /// The name of the lane, such as `HealthCheckProgram`.
    pub subject: &'static str,
    /// The path or host that does not answer.
    pub target: String,
    /// How long the oldest call has waited.
    pub lasted: Duration,
}

/// What hangs now, with one entry for each subject and target. The oldest comes first.
pub fn hangs() -> Vec<Hang> {
    let mut found: Vec<Hang> = Vec::new();
    for call in calls().values() {
        let lasted = call.began.elapsed();
        let is_listed = found.iter().any(|hang| hang.subject == call.subject && hang.target == call.target);
        if lasted >= call.hangs_after && !is_listed {
            found.push(Hang { subject: call.subject, target: call.target.clone(), lasted });
        }
    }
    found
}

impl fmt::Display for Hang {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} has not answered for {} s", self.subject, self.target, self.lasted.as_secs())
    }
}

/// Keeps a call in the list until it is dropped.
#[derive(Debug)]
pub struct RunningCall(u64);

impl RunningCall {
    /// The call is listed as a hang of `target` when it has lasted for `hangs_after`.
    pub fn begin(subject: &'static str, target: String, hangs_after: Duration) -> Self {
        let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed);
        calls().insert(number, Call { subject, target, began: Instant::now(), hangs_after });
        Self(number)
    }
}

impl Drop for RunningCall {
    fn drop(&mut self) {
        calls().remove(&self.0);
    }
}

struct Call {
    subject: &'static str,
    target: String,
    began: Instant,
    hangs_after: Duration,
}

fn calls() -> MutexGuard<'static, BTreeMap<u64, Call>> {
    CALLS.lock().unwrap_or_else(PoisonError::into_inner)
}
