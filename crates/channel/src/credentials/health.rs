//! Checks that credentials work on this host. A single failure does not change the state.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::credential::{CredentialError, Credentials};

/// Successive failures after which the state is "broken".
const FAILURES_MIN: u32 = 3;
/// Successive successes after which the state is "working" again. More than [`FAILURES_MIN`], so that an intermittent fault counts as
/// broken.
const SUCCESSES_MIN: u32 = 10;
/// For making and reading one credential. munged needs a millisecond.
const ROUND_TRIP: Duration = Duration::from_secs(2);
const PAYLOAD: &[u8] = b"health check";

/// The result of repeated checks. It starts as "working".
#[derive(Debug)]
pub struct HealthState {
    why: Option<String>,
    /// Successive checks that contradict the state.
    against: u32,
    failures_min: u32,
}

impl Default for HealthState {
    fn default() -> Self {
        Self::after(FAILURES_MIN)
    }
}

impl HealthState {
    /// One that becomes "broken" after so many successive failures.
    pub fn after(failures_min: u32) -> Self {
        Self { why: None, against: 0, failures_min }
    }

    /// Adds the result of a check. Returns whether the state has changed.
    pub fn add(&mut self, checked: Result<(), String>) -> bool {
        if checked.is_err() == self.why.is_some() {
            self.against = 0;
            self.why = checked.err();
            return false;
        }
        self.against += 1;
        if self.against < if checked.is_err() { self.failures_min } else { SUCCESSES_MIN } {
            return false;
        }
        (self.why, self.against) = (checked.err(), 0);
        true
    }

    /// The reason, if the state is "broken" and the last check failed too.
    pub fn fails_now(&self) -> Option<&str> {
        self.why().filter(|_| self.against == 0)
    }

    /// The reason, if the state is "broken".
    pub fn why(&self) -> Option<&str> {
        self.why.as_deref()
    }
}

/// Checks that credentials can be made and read on this host.
pub struct CredentialCheck {
    credentials: Arc<dyn Credentials>,
    /// Limits the checks to one at a time, so that a hanging munged does not block more and more threads.
    room: Arc<Semaphore>,
}

impl CredentialCheck {
    /// Checks these credentials.
    pub fn new(credentials: Arc<dyn Credentials>) -> Self {
        Self { credentials, room: Arc::new(Semaphore::new(1)) }
    }

    /// Makes a credential and reads it. It does not wait behind the credentials of requests, so that load does not look like a fault.
    ///
    /// # Errors
    /// The reason, as text for an administrator.
    pub async fn run(&self) -> Result<(), String> {
        if !self.credentials.blocks() {
            return round_trip(&*self.credentials).map_err(|why| why.to_string());
        }
        let no_answer = || format!("{}: no answer within {} s", self.credentials.name(), ROUND_TRIP.as_secs());
        let permit = self.room.clone().try_acquire_owned().map_err(|_| no_answer())?;
        let credentials = self.credentials.clone();
        // May wait: on one thread of the blocking pool, with a deadline.
        let checking = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            round_trip(&*credentials)
        });
        match timeout(ROUND_TRIP, checking).await {
            Ok(Ok(checked)) => checked.map_err(|why| why.to_string()),
            Ok(Err(_)) | Err(_) => Err(no_answer()),
        }
    }
}

fn round_trip(credentials: &dyn Credentials) -> Result<(), CredentialError> {
    let credential = credentials.wrap(PAYLOAD)?;
    match credentials.unwrap(&credential)? {
        (payload, ..) if payload == PAYLOAD => Ok(()),
        _ => Err(CredentialError::Invalid("the content has changed".into())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NoAuth;

    #[test]
    fn a_verdict_changes_after_several_successive_checks() {
        let mut state = HealthState::default();
        let mut add = |checked: Result<(), &str>, times: u32| {
            let changed = (0..times).filter(|_| state.add(checked.map_err(str::to_owned))).count();
            (changed, state.why().map(str::to_owned))
        };
        assert_eq!(add(Err("dead"), FAILURES_MIN - 1), (0, None));
        assert_eq!(add(Ok(()), 1), (0, None));
        assert_eq!(add(Err("dead"), FAILURES_MIN - 1), (0, None), "counted anew");
        assert_eq!(add(Err("dead"), 1), (1, Some("dead".to_owned())));
        assert_eq!(add(Ok(()), SUCCESSES_MIN - 1), (0, Some("dead".to_owned())));
        assert_eq!(add(Err("hangs"), 1), (0, Some("hangs".to_owned())), "the newest reason");
        assert_eq!(add(Ok(()), SUCCESSES_MIN), (1, None));
        let mut patient = HealthState::after(5);
        let dead = || Err("dead".to_owned());
        assert_eq!([(); 5].map(|()| patient.add(dead())), [false, false, false, false, true]);
    }

    #[tokio::test]
    async fn credentials_without_a_daemon_always_work() {
        assert_eq!(CredentialCheck::new(Arc::new(NoAuth::new(1, 1))).run().await, Ok(()));
    }

    #[tokio::test]
    async fn a_missing_munged_is_named() {
        let munge = crate::Munge::for_command(Some(std::path::Path::new("/nonexistent/socket")));
        let why = CredentialCheck::new(Arc::new(munge)).run().await.expect_err("no munged listens on this socket");
        assert!(why.contains("/nonexistent/socket") || why.contains("libmunge"), "{why}");
    }
}
