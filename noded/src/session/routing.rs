//! When a session changes its route to the leader: it takes a relay if the leader answers there and not here, and it returns to the
//! direct path as soon as that works (docs/internals/clients.md#relays).

use std::future::pending;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use muster_channel::{NoRoute, Platform, Route, RouteFinder, STALL};
use muster_dialect::timing::{HEARTBEAT_MS_MAX, SILENT_BEATS_MAX};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::opening::SessionEnd;
use crate::settings::Settings;

/// Heartbeat intervals between two tries of the direct path, on average.
const BEATS_BETWEEN_DIRECT_TRIES: u32 = 2;

/// See the module.
pub(super) struct Routing {
    settings: Arc<Settings>,
    platform: Platform,
    pace: Mutex<Pace>,
    /// The leader has answered a heartbeat.
    answered: Notify,
}

/// What the controllers have last said about time.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    /// How long the leader may need when all nodes come at once.
    pub(super) asked_wait: Duration,
    pub(super) heartbeat: Duration,
}

impl Pace {
    /// How long a connection may stall before a relay is tried beside it.
    fn patience(self) -> Duration {
        let queued = self.asked_wait.min(self.heartbeat * SILENT_BEATS_MAX);
        STALL.min(self.heartbeat).max(queued)
    }
}

impl Routing {
    pub(super) fn new(settings: Arc<Settings>, platform: Platform) -> Self {
        let heartbeat = Duration::from_millis(HEARTBEAT_MS_MAX.into());
        let pace = Mutex::new(Pace { asked_wait: Duration::ZERO, heartbeat });
        Self { settings, platform, pace, answered: Notify::new() }
    }

    pub(super) fn on_wait_asked(&self, wait: Duration) {
        self.pace().asked_wait = wait;
    }

    pub(super) fn current_pace(&self) -> Pace {
        *self.pace()
    }

    pub(super) fn on_heartbeat_answered(&self) {
        self.answered.notify_one();
    }

    pub(super) fn finder(&self) -> RouteFinder {
        RouteFinder::new(self.platform.clone(), self.settings.names.clone(), self.settings.controllers_in_force())
    }

    /// Runs beside the opening of a session. Resolves if that stalls, and there is something better to do.
    pub(super) async fn watch_opening(&self, route: &Route) -> SessionEnd {
        let began = Instant::now();
        loop {
            let patience = self.pace().patience();
            let found = self.finder().bypass(route, patience).await;
            let Some(end) = end_for(found) else { return pending().await };
            // The controller may have asked for a longer wait meanwhile.
            let until = began + self.pace().patience();
            if Instant::now() >= until {
                return end;
            }
            sleep_until(until).await;
        }
    }

    /// Runs beside an open session. Resolves if it should continue elsewhere.
    pub(super) async fn watch_session(&self, route: &Route, heartbeat: Duration) -> SessionEnd {
        self.pace().heartbeat = heartbeat;
        tokio::select! {
            biased;
            end = self.until_bypassed(route, heartbeat) => end,
            direct = self.until_direct_works(route, heartbeat), if route.relay.is_some() => SessionEnd::Rerouted(direct),
        }
    }

    /// Only the answers to heartbeats count. Orders can still arrive when nothing passes in the other direction.
    async fn until_bypassed(&self, route: &Route, heartbeat: Duration) -> SessionEnd {
        loop {
            if timeout(heartbeat, self.answered.notified()).await.is_ok() {
                continue;
            }
            let (finder, patience) = (self.finder(), self.pace().patience().min(heartbeat));
            let found = tokio::select! {
                biased;
                () = self.answered.notified() => continue,
                found = finder.bypass(route, patience) => found,
            };
            if let Some(end) = end_for(found) {
                return end;
            }
        }
    }

    async fn until_direct_works(&self, route: &Route, heartbeat: Duration) -> Route {
        let mean_ms = (heartbeat * BEATS_BETWEEN_DIRECT_TRIES).as_millis() as u64;
        loop {
            sleep(Duration::from_millis(mean_ms / 2 + self.platform.random.below(mean_ms + 1))).await;
            if let Some(direct) = self.finder().working_direct(&route.address).await {
                return direct;
            }
        }
    }

    fn pace(&self) -> MutexGuard<'_, Pace> {
        self.pace.lock().expect("no holder of this lock panics")
    }
}

/// What a node does with the result of a search for another route. `None`: it stays as it is.
pub(super) fn end_for(found: Result<Route, NoRoute>) -> Option<SessionEnd> {
    match found {
        Ok(route) => Some(SessionEnd::Rerouted(route)),
        Err(NoRoute::OtherLeader(leader)) => Some(SessionEnd::Redirected(leader)),
        Err(NoRoute::NotNeeded | NoRoute::NotFound) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_at_the_leader_delays_the_relay_by_at_most_half_of_a_lease() {
        let patience_ms = |asked_ms, heartbeat_ms| {
            let [asked_wait, heartbeat] = [asked_ms, heartbeat_ms].map(Duration::from_millis);
            Pace { asked_wait, heartbeat }.patience().as_millis()
        };
        assert_eq!(patience_ms(8, 5_000), 600);
        assert_eq!(patience_ms(20_000, 5_000), 20_000);
        assert_eq!(patience_ms(20_000, 2_500), 10_000);
    }
}
