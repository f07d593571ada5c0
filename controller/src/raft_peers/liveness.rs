//! Whether the connection to a peer hangs. After a partition, TCP may need minutes to notice that.

use std::time::Duration;

use tokio::time::Instant;

/// Another connection is tried if calls stay unanswered for so long, plus the time that the first answer took.
const CONNECTION_SILENCE: Duration = Duration::from_millis(300);
/// The wait for a connection. It doubles after each one that never answered, for peers that are far away.
const CONNECT: Duration = Duration::from_millis(500);
/// So often at most. With a longer wait, a host that returns would be reached late.
const CONNECT_DOUBLINGS_MAX: u32 = 2;

/// Whether a peer answers on the current connection.
#[derive(Clone, Copy, Default)]
pub(super) struct ConnectionLiveness {
    /// The last answer, on any connection.
    pub(super) answered: Option<Instant>,
    /// How long the first answer on this connection took. `None`: the connection may still be being opened.
    opening_took: Option<Duration>,
    /// Connections in a row that never answered.
    failures: u32,
    /// The first call since then.
    unanswered_since: Option<Instant>,
}

impl ConnectionLiveness {
    pub(super) fn call_sent(&mut self, now: Instant) {
        self.unanswered_since.get_or_insert(now);
    }

    pub(super) fn answer_received(&mut self, now: Instant) {
        let waited = self.unanswered_since.map(|since| now.duration_since(since)).unwrap_or_default();
        let opening_took = self.opening_took.or(Some(waited.min(self.connect_limit())));
        *self = Self { answered: Some(now), opening_took, failures: 0, unanswered_since: None };
    }

    pub(super) fn is_silent(&self, now: Instant) -> bool {
        let limit = self.opening_took.map_or(self.connect_limit() * 2, |took| CONNECTION_SILENCE + took);
        self.unanswered_since.is_some_and(|since| now.duration_since(since) >= limit)
    }

    /// Whether the last connection never answered.
    pub(super) fn has_failed(&self) -> bool {
        self.failures > 0
    }

    /// Longest wait for the next connection.
    pub(super) fn connect_limit(&self) -> Duration {
        CONNECT * (1 << self.failures.min(CONNECT_DOUBLINGS_MAX))
    }

    /// Another connection is used from now on.
    pub(super) fn reconnected(&mut self) {
        self.failures = self.failures.saturating_add(u32::from(self.opening_took.is_none()));
        (self.opening_took, self.unanswered_since) = (None, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_that_never_answers_is_replaced_by_one_with_more_time() {
        let (start, mut connection) = (Instant::now(), ConnectionLiveness::default());
        for limit in [CONNECT, CONNECT * 2, CONNECT * 4, CONNECT * 4] {
            connection.call_sent(start);
            assert_eq!(connection.connect_limit(), limit);
            assert!(!connection.is_silent(start + limit) && connection.is_silent(start + limit * 2));
            connection.reconnected();
        }
    }

    #[test]
    fn a_connection_is_silent_only_after_it_answered_and_then_left_a_call_unanswered() {
        let start = Instant::now();
        let mut connection = ConnectionLiveness::default();
        connection.call_sent(start);
        assert!(!connection.is_silent(start + CONNECTION_SILENCE), "it is still being opened");
        connection.answer_received(start);
        assert!(!connection.is_silent(start + CONNECTION_SILENCE), "no call is unanswered");
        connection.call_sent(start);
        connection.call_sent(start + CONNECTION_SILENCE / 2);
        assert!(!connection.is_silent(start + CONNECTION_SILENCE / 2));
        assert!(connection.is_silent(start + CONNECTION_SILENCE));
        connection.reconnected();
        connection.call_sent(start);
        assert!(!connection.is_silent(start + CONNECTION_SILENCE) && connection.answered == Some(start));
    }
}
