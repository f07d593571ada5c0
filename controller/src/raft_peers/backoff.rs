//! Pauses between connection attempts to a peer that refuses this controller. They grow.
//!
//! | problem | longest pause |
//! |---|---|
//! | one of the two does not accept the other's certificate | [`CERTIFICATE_MAX`]: an operator has to act first |
//! | its Raft port refuses, or closes before it answers | [`PASSING_MAX`]: it has just started, or a proxy answers for a controller that is down |
//! | no process listens, or it does not answer in time | none: a controller that restarts should be reached at once |

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::time::Instant;

/// The first pause. Each pause is twice the one before.
const FIRST: Duration = Duration::from_millis(50);
/// A repaired certificate is noticed within this time.
pub(super) const CERTIFICATE_MAX: Duration = Duration::from_secs(5);
/// Well below the duration of an election.
pub(super) const PASSING_MAX: Duration = Duration::from_millis(500);
/// A new controller refuses the others until it has its store. A passing refusal that lasts longer causes a warning.
const PASSES_WITHIN: Duration = Duration::from_secs(30);

/// For one peer.
#[derive(Debug, Default)]
pub(super) struct Backoff {
    /// The last pause. `None` after a good connection, and if no process listened.
    pause: Option<Duration>,
    until: Option<Instant>,
    /// The first reason since the last good connection.
    why: Option<String>,
    /// The last answer, even if it was a refusal.
    answered: Option<Instant>,
    refusals: u64,
    /// When the present refusals cause a warning. `None`: they have caused it, or there are none.
    warns_at: Option<Instant>,
}

impl Backoff {
    /// The peer refused. True for the first refusal since the last good connection: that one is logged.
    pub(super) fn refused(&mut self, why: &str, max: Duration, now: Instant) -> bool {
        let pause = self.pause.map_or(FIRST, |before| before * 2).min(max);
        (self.pause, self.until) = (Some(pause), Some(now + pause));
        self.refusals += 1;
        let first = self.why.is_none();
        if first {
            self.why = Some(why.to_owned());
            self.warns_at = Some(if max == PASSING_MAX { now + PASSES_WITHIN } else { now });
        }
        first
    }

    /// True once for each series of refusals.
    fn is_warning_due(&mut self, now: Instant) -> bool {
        self.warns_at.take_if(|at| *at <= now).is_some()
    }

    /// No process listens. The next one may be another process, so there is no pause.
    pub(super) fn nobody_there(&mut self) {
        (self.pause, self.until) = (None, None);
    }

    /// The peer accepted this controller. True if it had refused before.
    pub(super) fn accepted(&mut self, now: Instant) -> bool {
        self.nobody_there();
        self.answered(now);
        self.why.take().is_some()
    }

    /// The peer answered.
    pub(super) fn answered(&mut self, now: Instant) {
        self.answered = Some(now);
    }

    /// Whether the peer has answered since `then`.
    pub(super) fn has_answered_since(&self, then: Instant) -> bool {
        self.answered.is_some_and(|answered| answered >= then)
    }

    /// Why the peer is not dialled now.
    pub(super) fn pauses(&self, now: Instant) -> Option<&str> {
        self.until.filter(|until| now < *until)?;
        self.why.as_deref()
    }
}

/// The backoff of one peer, with its log messages. Clones share it.
#[derive(Clone)]
pub(super) struct SharedBackoff {
    replica: u64,
    backoff: Arc<Mutex<Backoff>>,
}

impl SharedBackoff {
    pub(super) fn new(replica: u64) -> Self {
        Self { replica, backoff: Arc::default() }
    }

    pub(super) fn get(&self) -> MutexGuard<'_, Backoff> {
        self.backoff.lock().expect("no holder of this lock panics")
    }

    /// Why the peer is not dialled now.
    pub(super) fn pauses(&self) -> Option<String> {
        let why = self.get().pauses(Instant::now())?.to_owned();
        Some(format!("it refused a moment ago: {why}"))
    }

    /// The peer's Raft port answered with a refusal.
    pub(super) fn refused_by_answer(&self, why: &str) {
        self.get().answered(Instant::now());
        self.refused(why, PASSING_MAX);
    }

    pub(super) fn refused(&self, why: &str, max: Duration) {
        const REFUSES: &str = "another controller refuses this one, or is refused by it: retrying with growing pauses";
        let (replica, now) = (self.replica, Instant::now());
        let is_first = self.get().refused(why, max, now);
        if self.get().is_warning_due(now) {
            tracing::warn!(replica, why, "{REFUSES}");
        } else if is_first {
            tracing::info!(replica, why, "{REFUSES}");
        }
    }

    pub(super) fn accepted(&self) {
        if self.get().accepted(Instant::now()) {
            tracing::info!(replica = self.replica, "a controller that refused this one accepts it again");
        }
    }

    /// Refusals so far.
    pub(super) fn refusals(&self) -> u64 {
        self.get().refusals
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// When the peer is dialled within `span`, if a call comes every 10 ms.
    fn tries(backoff: &mut Backoff, start: Instant, span: Duration) -> Vec<u128> {
        let mut made = Vec::new();
        for at in (0..span.as_millis() as u64).step_by(10).map(Duration::from_millis) {
            if backoff.pauses(start + at).is_none() {
                made.push(at.as_millis());
                backoff.refused("no", CERTIFICATE_MAX, start + at);
            }
        }
        made
    }

    #[test]
    fn the_pause_grows_to_its_limit_and_starts_small_after_a_good_connection() {
        let (mut backoff, start) = (Backoff::default(), Instant::now());
        let made = tries(&mut backoff, start, Duration::from_secs(22));
        assert_eq!(made, [0, 50, 150, 350, 750, 1550, 3150, 6350, 11350, 16350, 21350]);
        assert!(backoff.accepted(start) && backoff.pauses(start).is_none() && !backoff.accepted(start));
        assert_eq!(tries(&mut backoff, start, Duration::from_millis(200)), [0, 50, 150]);
        assert_eq!(backoff.refusals, 14);
    }

    #[test]
    fn a_peer_that_was_gone_gets_no_pause_and_its_refusal_is_not_logged_again() {
        let (mut backoff, start) = (Backoff::default(), Instant::now());
        assert!(backoff.refused("no", CERTIFICATE_MAX, start), "the first is logged");
        tries(&mut backoff, start, Duration::from_secs(30));
        backoff.nobody_there();
        assert_eq!(backoff.pauses(start), None);
        assert!(!backoff.refused("no", CERTIFICATE_MAX, start), "it was logged");
        assert_eq!(backoff.pauses(start), Some("no"));
        assert_eq!(backoff.pauses(start + FIRST), None);
        assert!(backoff.accepted(start), "its end is logged");
    }

    #[test]
    fn a_passing_refusal_causes_a_warning_only_if_it_lasts() {
        let (mut backoff, start) = (Backoff::default(), Instant::now());
        backoff.refused("no", PASSING_MAX, start);
        let times = [start, start + PASSES_WITHIN, start + PASSES_WITHIN * 2];
        assert_eq!(times.map(|now| backoff.is_warning_due(now)), [false, true, false]);
        backoff.accepted(start);
        backoff.refused("no", CERTIFICATE_MAX, start);
        assert!(backoff.is_warning_due(start));
    }

    #[test]
    fn a_passing_problem_is_retried_within_half_a_second() {
        let (mut backoff, start) = (Backoff::default(), Instant::now());
        let first = (0..20).filter(|_| backoff.refused("no", PASSING_MAX, start)).count();
        assert_eq!(first, 1);
        assert!(backoff.pauses(start + PASSING_MAX).is_none());
    }
}
