//! Decides where and when a node tries to open its next session.

use std::time::Duration;

use muster_channel::{Random, Route, RouteFinder};
use tracing::{debug, info, warn};

use super::controller_list::ControllerList;
use super::opening::{HELLO_MAX, SessionEnd};
use super::routing::Pace;

/// How long a controller may take for the handshake and its answer to the Hello. This time doubles after each silence.
const HELLO: Duration = Duration::from_secs(5);
const PAUSE_FIRST_MS: u64 = 20;
/// Longest pause between two tries to reach a leader.
const PAUSE_MAX_MS: u64 = 2_000;
/// After a refusal that only an administrator can mend, for example because another machine has this node's name.
const PAUSE_REFUSED_MS: u64 = 10_000;
/// Every so many redirects in a row, there is a line in the log.
const REDIRECTS_LOGGED: u32 = 10;

/// One try to open a session.
pub(super) struct Try {
    pub(super) route: Route,
    /// The wait for an answer.
    pub(super) patience: Duration,
    /// A controller has said that this one leads.
    pub(super) is_named_leader: bool,
}

/// See the module.
pub(super) struct Search {
    random: Random,
    list: ControllerList,
    /// The first controller is the most likely leader, so it starts at 0.
    turn: usize,
    /// `None`: the controller whose turn it is.
    target: Option<Target>,
    pause_ms: u64,
    hello_max: Duration,
    redirects: u32,
    last_error: String,
}

enum Target {
    Leader(String),
    Route(Route),
}

impl Search {
    pub(super) fn new(controllers: Vec<String>, random: Random) -> Self {
        Self {
            random,
            list: ControllerList::new(controllers),
            turn: 0,
            target: None,
            pause_ms: PAUSE_FIRST_MS,
            hello_max: HELLO,
            redirects: 0,
            last_error: String::new(),
        }
    }

    /// All nodes may queue at the leader. One that left the queue would waste its handshake, so it waits as long as it was asked to.
    /// A controller that is not known to lead may be frozen instead, and is left after two heartbeats (P13).
    pub(super) fn next_try(&mut self, in_force: &[String], finder: &RouteFinder, pace: Pace) -> Try {
        let direct = |address: &str, patience, is_named_leader| {
            let route = finder.direct_with_patience(address, patience);
            Try { route, patience, is_named_leader }
        };
        let for_a_guess = self.hello_max.max(pace.asked_wait.min(pace.heartbeat * 2));
        match self.target.take() {
            None => direct(&self.list.nth(in_force, self.turn), for_a_guess, false),
            Some(Target::Leader(leader)) => direct(&leader, self.hello_max + pace.asked_wait, true),
            Some(Target::Route(route)) => Try { route, patience: self.hello_max, is_named_leader: false },
        }
    }

    /// Notes how the try at `address` has ended. Returns whether a pause comes before the next one.
    pub(super) fn on_end(&mut self, end: SessionEnd, address: &str, in_force: Vec<String>) -> bool {
        self.hello_max = match end {
            SessionEnd::Silent => (self.hello_max * 2).min(HELLO_MAX),
            _ => HELLO,
        };
        match end {
            SessionEnd::AgentGone => return false,
            SessionEnd::Summoned(leader) => {
                info!("a new leader has called from {leader}");
                self.pause_ms = PAUSE_FIRST_MS;
                self.on_leader_named(leader);
                return false;
            }
            SessionEnd::Rerouted(route) => {
                match &route.relay {
                    Some(relay) => warn!("the leader {address} does not answer directly: {relay} relays the session"),
                    None => info!("the leader {address} answers directly again"),
                }
                self.target = Some(Target::Route(route));
                return false;
            }
            SessionEnd::Closed => {
                self.on_closed(address, in_force);
                return true;
            }
            SessionEnd::Redirected(leader) => self.on_redirected(address, leader),
            SessionEnd::Silent => warn!("Unable to register with controller {address}: no answer in time"),
            SessionEnd::Unreachable(why) | SessionEnd::Failed(why) => self.on_failed(address, why),
            SessionEnd::Refused(refused) => {
                warn!("Registration refused by {address}: {}", refused.why);
                self.pause_ms = PAUSE_REFUSED_MS;
            }
        }
        if self.target.is_none() {
            self.turn = self.turn.wrapping_add(1);
        }
        true
    }

    pub(super) fn on_leader_named(&mut self, leader: String) {
        self.target = Some(Target::Leader(leader));
    }

    /// A random pause, which grows with each call. A random part of `spread_ms` is added.
    pub(super) fn next_pause(&mut self, spread_ms: u64) -> Duration {
        let pause_ms = self.pause_ms / 2 + self.random.below(self.pause_ms + spread_ms);
        self.pause_ms = (self.pause_ms * 2).min(PAUSE_MAX_MS);
        Duration::from_millis(pause_ms)
    }

    fn on_closed(&mut self, address: &str, in_force: Vec<String>) {
        info!("session with {address} ended");
        // The oldest controller wins a tied election, and is usually listed first. A wrong guess costs a handshake.
        self.turn = usize::from(in_force.first().is_some_and(|first| first == address));
        self.list.note_session(in_force, address);
        self.pause_ms = PAUSE_FIRST_MS;
        self.redirects = 0;
        self.last_error.clear();
    }

    fn on_redirected(&mut self, address: &str, leader: String) {
        // A few redirects are normal during an election. Many in a row mean that there is no leader.
        self.redirects += 1;
        if self.redirects.is_multiple_of(REDIRECTS_LOGGED) {
            warn!("no controller leads: {} redirects in a row, the last by {address}", self.redirects);
        }
        if !leader.is_empty() {
            self.on_leader_named(leader);
        }
    }

    fn on_failed(&mut self, address: &str, why: String) {
        if why == self.last_error {
            debug!("{address}: {why}");
        } else {
            warn!("Unable to register with controller {address}: {why}");
            self.last_error = why;
        }
    }
}

#[cfg(test)]
mod tests {
    use muster_channel::{Names, Platform};

    use super::*;

    /// The first three tries after the session with `leader` has ended, if no controller answers.
    fn tries_after(leader: &str, asked_wait: Duration) -> [Try; 3] {
        let controllers = ["c1:1", "c2:1", "c3:1"].map(String::from).to_vec();
        let finder = RouteFinder::new(Platform::real(), Names::default(), controllers.clone());
        let mut search = Search::new(controllers.clone(), Random::from_seed(1));
        search.on_end(SessionEnd::Closed, leader, controllers.clone());
        std::array::from_fn(|_| {
            let next = search.next_try(&controllers, &finder, Pace { asked_wait, heartbeat: Duration::from_secs(5) });
            search.on_end(SessionEnd::Unreachable("refused".into()), &next.route.address, controllers.clone());
            next
        })
    }

    #[tokio::test]
    async fn a_node_tries_the_first_other_controller_and_then_all_in_turn() {
        let order = |leader| tries_after(leader, Duration::ZERO).map(|next| next.route.address);
        assert_eq!(order("c3:1"), ["c1:1", "c2:1", "c3:1"]);
        assert_eq!(order("c1:1"), ["c2:1", "c3:1", "c1:1"]);
    }

    #[tokio::test]
    async fn a_node_waits_up_to_two_heartbeats_at_a_controller_that_it_has_guessed() {
        let patience = |asked_s| tries_after("c3:1", Duration::from_secs(asked_s))[0].patience.as_secs();
        assert_eq!([0, 8, 20].map(patience), [5, 8, 10]);
    }
}
