//! When a replica stands for election, and whom it would vote for.
//!
//! A real election costs four disk syncs in a row, and a split vote costs them again. So the pre-vote, which writes
//! nothing, chooses one candidate: a replica supports one at a time, and of two that ask each other, the one with the
//! longer log or the lower id continues. No rule here matters for safety.

use std::time::Duration;

use tokio::time::Instant;

use crate::raft::Voting;

/// The wait of a candidate doubles with each election in a row, at most so often.
const DOUBLINGS_MAX: u32 = 5;

/// What the rules need to know besides the ballot.
#[derive(Clone, Copy, Debug)]
pub(super) struct Moment {
    pub(super) now: Instant,
    /// The election time-out.
    pub(super) time_out: Duration,
    pub(super) voting: Voting,
}

/// See the module.
#[derive(Debug, Default)]
pub(super) struct Ballot {
    /// The last sign of a leader with a quorum, which may be this replica.
    led: Option<Instant>,
    /// That leader's process has ended.
    is_leader_gone: bool,
    /// The last candidate that was granted a pre-vote, and the first time of that.
    promise: Option<(u64, Instant)>,
    /// Since when this replica asks for pre-votes.
    canvassing: Option<Instant>,
    /// The elections that this replica has started since it knew a leader.
    rounds: u32,
    /// This replica does not stand before this time.
    rests_until: Option<Instant>,
}

impl Ballot {
    /// A leader had a quorum at this time. Returns the pause since the sign before.
    pub(super) fn on_led(&mut self, at: Instant) -> Option<Duration> {
        let before = self.led;
        if before.is_none_or(|before| before <= at) {
            *self = Ballot { led: Some(at), ..Ballot::default() };
        }
        before.map(|before| at.saturating_duration_since(before))
    }

    /// The leader closed its connection at this time, and then did not answer.
    pub(super) fn on_leader_gone(&mut self, closed: Instant) {
        self.is_leader_gone |= self.led <= Some(closed);
    }

    pub(super) fn rest_until(&mut self, until: Instant) {
        self.rests_until = self.rests_until.max(Some(until));
    }

    /// This replica starts an election.
    pub(super) fn on_stood(&mut self, at: Moment) {
        self.rounds += 1;
        self.canvassing = None;
        self.rest_until(at.now + at.time_out);
    }

    /// The last sign of a leader with a quorum.
    pub(super) fn last_led(&self) -> Option<Instant> {
        self.led
    }

    /// Whether a leader gave a sign within this time.
    pub(super) fn is_led(&self, now: Instant, within: Duration) -> bool {
        !self.is_leader_gone && self.led.is_some_and(|led| now < led + within)
    }

    /// Until when this replica must not stand. `None`: it may, and counts as a candidate from now on.
    pub(super) fn wait(&mut self, at: Moment) -> Option<Instant> {
        let promised = self.promise.map(|(_, since)| since + at.time_out);
        let until = self.settled_until(at).max(promised).max(self.rests_until).filter(|until| at.now < *until);
        self.canvassing = until.is_none().then(|| self.canvassing.unwrap_or(at.now));
        until
    }

    /// Answers the pre-vote of `candidate`, whose log is at least as long as the own one. `outranks`: it would be the
    /// better leader.
    ///
    /// A promise is not renewed, and a candidate insists only for one time-out. Otherwise one that cannot reach a
    /// majority would block one that can.
    pub(super) fn grants(&mut self, candidate: u64, outranks: bool, at: Moment) -> bool {
        let is_recent = |since: Instant| at.now < since + at.time_out;
        if self.settled_until(at) > Some(at.now) || (!outranks && self.canvassing.is_some_and(is_recent)) {
            return false;
        }
        match self.promise {
            Some((promised, _)) if promised == candidate => {}
            Some((_, since)) if is_recent(since) => return false,
            _ => (self.promise, self.canvassing) = (Some((candidate, at.now)), None),
        }
        true
    }

    /// Until then a leader counts as alive, or an election as open. The time that the own disk needs for a vote does
    /// not count, and the disks of the others get a little more.
    fn settled_until(&self, at: Moment) -> Option<Instant> {
        let election = match at.voting {
            Voting::Writing => Some(at.now + at.time_out),
            Voting::Written(written, took) if self.led < Some(written) => {
                Some(written + (at.time_out + took * 3 / 2) * (1 << self.rounds.saturating_sub(1).min(DOUBLINGS_MAX)))
            }
            Voting::Written(..) | Voting::Never => None,
        };
        self.led.filter(|_| !self.is_leader_gone).map(|led| led + at.time_out).max(election)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIME_OUT: Duration = Duration::from_millis(400);

    fn after(start: Instant, ms: u64) -> Moment {
        Moment { now: start + Duration::from_millis(ms), time_out: TIME_OUT, voting: Voting::Never }
    }

    #[test]
    fn a_leader_is_protected_until_it_is_silent_or_gone() {
        let (start, mut ballot) = (Instant::now(), Ballot::default());
        ballot.on_led(start);
        assert_eq!(ballot.wait(after(start, 399)), Some(start + TIME_OUT));
        assert!(!ballot.grants(2, true, after(start, 399)));
        assert!(ballot.grants(2, true, after(start, 400)));
        ballot.on_led(after(start, 500).now);
        ballot.on_leader_gone(after(start, 450).now);
        assert!(ballot.wait(after(start, 510)).is_some(), "it was heard after its connection closed");
        ballot.on_leader_gone(after(start, 505).now);
        assert_eq!(ballot.wait(after(start, 510)), None);
    }

    #[test]
    fn one_candidate_is_supported_at_a_time_and_not_for_ever() {
        let (start, mut ballot) = (Instant::now(), Ballot::default());
        assert!(ballot.grants(2, false, after(start, 0)));
        assert!(!ballot.grants(3, true, after(start, 100)));
        assert!(ballot.grants(2, false, after(start, 390)));
        assert_eq!(ballot.wait(after(start, 390)), Some(start + TIME_OUT));
        assert!(ballot.grants(3, true, after(start, 400)));
    }

    #[test]
    fn a_candidate_yields_to_a_better_one_at_once_and_to_any_one_later() {
        let start = Instant::now();
        for (outranks, ms, yields) in [(true, 1, true), (false, 399, false), (false, 400, true)] {
            let mut ballot = Ballot::default();
            assert_eq!(ballot.wait(after(start, 0)), None);
            assert_eq!(ballot.grants(2, outranks, after(start, ms)), yields);
            assert_eq!(ballot.wait(after(start, ms)).is_some(), yields);
        }
    }

    #[test]
    fn an_election_is_open_while_the_disk_works_and_longer_after_each_failure() {
        let (start, mut ballot) = (Instant::now(), Ballot::default());
        assert!(!ballot.grants(2, true, Moment { voting: Voting::Writing, ..after(start, 60_000) }));
        let written = Moment { voting: Voting::Written(start, TIME_OUT * 2), ..after(start, 0) };
        for time_outs in [4, 8, 16, 32, 64, 128, 128] {
            ballot.on_stood(written);
            assert_eq!(ballot.wait(written), Some(start + TIME_OUT * time_outs));
        }
    }
}
