//! The last user who has submitted with a valid credential, and whom this controller could not look up.
//!
//! An sssd that has lost its directory is slow once. It then answers at once that an uncached user does not exist, so the
//! health check of the name service passes. The user may also really not exist here. So this is only shown, and never
//! counts for the controller's health.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_channel::outside::{Fault, Finding};
use muster_fields::own::doctor::USERS_SUBJECT;
use tokio::time::Instant;

/// A failure is shown for so long. The alert `MusterDutyFails` waits longer, so a single submit does not raise it.
const SHOWN_FOR: Duration = Duration::from_secs(240);

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct UnknownUser(Mutex<Option<Failure>>);

#[derive(Debug)]
struct Failure {
    uid: u32,
    why: String,
    /// When the failures began, for whichever user.
    first: Instant,
    last: Instant,
}

impl UnknownUser {
    pub(crate) fn record_failure(&self, uid: u32, why: &str) {
        let last = Instant::now();
        let mut current = self.current();
        let first = current.as_ref().map_or(last, |earlier| earlier.first);
        *current = Some(Failure { uid, why: why.to_owned(), first, last });
    }

    /// Only the same user ends the finding, because others may come from a cache.
    pub(crate) fn record_success(&self, uid: u32) {
        self.current().take_if(|failure| failure.uid == uid);
    }

    pub(super) fn finding(&self) -> Option<Finding> {
        let current = self.current();
        let Failure { uid, why, first, .. } = current.as_ref()?;
        let fault = Fault::Fails(format!("uid {uid} had a valid credential, and could not submit: {why}"));
        Some(Finding { subject: USERS_SUBJECT, target: String::new(), fault, lasted: first.elapsed() })
    }

    fn current(&self) -> MutexGuard<'_, Option<Failure>> {
        let mut current = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        current.take_if(|failure| failure.last.elapsed() >= SHOWN_FOR);
        current
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_finding_ends_some_time_after_the_last_failure() {
        let unknown = UnknownUser::default();
        for uid in [7, 8] {
            unknown.record_failure(uid, "no such user");
            tokio::time::advance(SHOWN_FOR / 2).await;
        }
        assert_eq!(unknown.finding().map(|finding| finding.lasted), Some(SHOWN_FOR));
        tokio::time::advance(SHOWN_FOR / 2).await;
        assert_eq!(unknown.finding(), None);
    }
}
