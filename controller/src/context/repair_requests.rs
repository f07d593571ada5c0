//! What a leader knows about the controllers that ask it for a repair.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::ReplicaContext;

/// The result of reading all rows counts for so long.
const CHECK_VALID: Duration = Duration::from_secs(600);
/// A controller repeats its request every second, and counts as waiting for so long after the last one.
const WAITING: Duration = Duration::from_secs(10);

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct RepairRequests(Mutex<Known>);

#[derive(Debug, Default)]
struct Known {
    asked: BTreeMap<u64, Instant>,
    check: RowCheck,
}

#[derive(Clone, Debug, Default)]
enum RowCheck {
    #[default]
    None,
    Running,
    Done(Instant, Result<(), String>),
}

impl RepairRequests {
    pub(crate) fn note(&self, replica: u64) {
        self.known().asked.insert(replica, Instant::now());
    }

    /// Whether the controller of `replica` runs, and waits for a repair.
    pub(crate) fn waits(&self, replica: u64) -> bool {
        self.known().asked.get(&replica).is_some_and(|at| at.elapsed() < WAITING)
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ReplicaContext {
    /// Whether this replica has recently read all its rows without an error. `None`: it is reading them now.
    pub(crate) fn checked_rows(self: &Arc<Self>) -> Option<Result<(), String>> {
        let mut known = self.repairs.known();
        match &known.check {
            RowCheck::Done(at, result) if at.elapsed() < CHECK_VALID => return Some(result.clone()),
            RowCheck::Running => return None,
            RowCheck::None | RowCheck::Done(..) => known.check = RowCheck::Running,
        }
        let member = self.clone();
        self.spawn(async move {
            let result = member.local.replica.check_rows().await.map_err(|why| why.to_string());
            member.repairs.known().check = RowCheck::Done(Instant::now(), result);
        });
        None
    }
}
