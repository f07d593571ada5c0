//! The common part of all requests to a controller: connections, credentials, request ids and pauses.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use muster_proto::wire::{Claim, Failure, Request, Signed, reply, request};
use prost::Message;
use tokio::time::{Instant, sleep};

use super::last_controller::LastController;
use super::outcome::{CallError, Outcome};
use super::race::{Race, Winner};
use super::route::{NoRoute, Route, RouteFinder};
use crate::credentials::{Credentials, seal};
use crate::names::Names;
use crate::platform::Platform;

/// How long a request id stays valid for execution. A later repeat is refused, never carried out. The cluster accepts ids that are valid
/// for up to five minutes of its own time.
pub const VALIDITY_MS: u64 = 4 * 60 * 1000;
pub(super) const CONNECT: Duration = Duration::from_secs(2);
/// After twice this time without any packet, a controller is given up and the next one is asked. Less would give up controllers that are
/// only busy.
const KEEP_ALIVE: Duration = Duration::from_secs(2);
pub(super) const PAUSE_FIRST: Duration = Duration::from_millis(10);
/// An election takes half a second. So pauses are short for the time of [`ELECTION`], and longer after it.
const PAUSE_MAX: Duration = Duration::from_millis(100);
/// Longest pause after that time, when the outage is no mere election.
const PAUSE_MAX_LATER: Duration = Duration::from_millis(1000);
const ELECTION: Duration = Duration::from_secs(5);
/// Longest pause that a controller can ask for in one answer.
const HOLD_OFF_MS_MAX: u64 = 10_000;

/// A relayed connection takes no further requests after this time, so that the direct path is tried again.
const RELAY_REUSE: Duration = Duration::from_secs(30);

/// After this time without an answer, the controllers may have moved.
const SILENCE_BEFORE_MOVE: Duration = Duration::from_secs(3);

/// Returns the name and the address of each controller, as they are configured now. It must not block.
pub type CurrentControllers = Arc<dyn Fn() -> Vec<(String, String)> + Send + Sync>;

/// How to reach the cluster.
#[derive(Clone)]
pub struct ClientOptions {
    /// `ClusterName`.
    pub cluster: String,
    /// `host:port` of every controller, in the order of `SlurmctldHost`.
    pub controllers: Vec<String>,
    /// This host's name.
    pub host: String,
    /// The program's name, for statistics: "sbatch".
    pub program: String,
    /// How long one try may take before the next controller is asked.
    pub one_try: Duration,
    /// After this time the outcome is unknown.
    pub give_up: Duration,
}

/// An encoded request. Every repeat has the same bytes.
pub(super) struct Encoded {
    pub(super) id: [u8; 16],
    pub(super) bytes: Vec<u8>,
    /// The last release does not know it, and its sender then makes the same change with other requests.
    pub(super) has_fallback: bool,
}

/// Cheap to clone. Clones share the open connection and the names of controllers.
#[derive(Clone)]
pub(super) struct Transport {
    pub(super) platform: Platform,
    pub(super) credentials: Arc<dyn Credentials>,
    pub(super) options: Arc<ClientOptions>,
    pub(super) names: Names,
    pub(super) current: Option<CurrentControllers>,
    pub(super) last: Option<Arc<LastController>>,
    /// The connection of the last answer: usually the leader's.
    pub(super) warm: Arc<Mutex<Option<Warm>>>,
}

/// A connection that is kept for further requests.
pub(super) struct Warm {
    route: Route,
    /// Since when requests go this way.
    since: Instant,
}

impl Transport {
    pub(super) fn new(platform: Platform, credentials: Arc<dyn Credentials>, options: ClientOptions) -> Self {
        let (names, warm) = Default::default();
        Self { platform, credentials, options: Arc::new(options), names, current: None, last: None, warm }
    }

    /// Gives the request an id. `change` may set other fields.
    pub(super) fn encode(&self, body: request::Body, change: impl FnOnce(&mut Request)) -> Encoded {
        let (id, has_fallback) = (self.platform.random.id(), matches!(body, request::Body::ForEachJob(_)));
        let mut request = Request {
            request_id: id.to_vec().into(),
            release: env!("CARGO_PKG_VERSION").to_owned(),
            host: self.options.host.clone(),
            program: self.options.program.clone(),
            body: Some(body),
            ..Request::default()
        };
        change(&mut request);
        Encoded { id, bytes: request.encode_to_vec(), has_fallback }
    }

    /// The request with a fresh credential for the controller at `address`. munge refuses credentials that were used before.
    pub(super) async fn sign(&self, address: &str, request: &Encoded) -> Result<Signed, CallError> {
        Ok(seal(&self.credentials, request.bytes.clone(), self.claim(address, request)).await?)
    }

    /// The content of the credential for `request`.
    fn claim(&self, address: &str, request: &Encoded) -> Claim {
        Claim {
            cluster: self.options.cluster.clone(),
            request_id: request.id.to_vec().into(),
            audience: self.names.audience(address),
            sender: "client".into(),
            ..Claim::default()
        }
    }

    /// By the monotonic clock, and by the wall clock.
    pub(super) fn now(&self) -> (Instant, u64) {
        (Instant::now(), (self.platform.wall_ms)())
    }

    /// The controller of this turn, in the order of the options from the one that answered last. Late turns also go to addresses that are new.
    pub(super) fn nth(&self, turn: usize, started: Instant) -> String {
        let mut controllers = self.options.controllers.clone();
        let current = self.current.as_ref().filter(|_| started.elapsed() >= SILENCE_BEFORE_MOVE);
        for (name, address) in current.map(|current| current()).unwrap_or_default() {
            if !controllers.contains(&address) {
                self.names.learn(&address, &name);
                controllers.push(address);
            }
        }
        let first = self.last.as_ref().map_or(0, |last| last.position());
        controllers.get((first + turn) % controllers.len().max(1)).cloned().unwrap_or_default()
    }

    /// Notes the outcome of a try at `address` without a relay. A refusal may be a fault of that controller, such as a wrong key, and a
    /// stale answer may come from one that is cut off. After both, the next command begins anew.
    pub(super) fn on_direct_outcome(&self, address: &str, outcome: &Outcome) {
        let (Some(last), Outcome::Answer(body, age)) = (&self.last, outcome) else { return };
        let controllers = &self.options.controllers;
        let is_doubtful = age.is_some() || matches!(body, reply::Body::Failure(_));
        let next = controllers.first().filter(|_| is_doubtful).map_or(address, String::as_str);
        last.remember(next, controllers);
    }

    /// The connection of the last answer, if it is a direct one with this controller, else a new one.
    pub(super) fn direct(&self, address: &str) -> Route {
        match self.warm_route() {
            Some(route) if route.address == address && route.relay.is_none() => route,
            _ => self.routes().direct(address),
        }
    }

    fn routes(&self) -> RouteFinder {
        let (platform, names) = (self.platform.clone(), self.names.clone());
        RouteFinder { platform, names, controllers: self.options.controllers.clone(), keep_alive: KEEP_ALIVE }
    }

    /// A connection to `preferred`, or if that one is silent, to another controller that is not among `refusers`.
    pub(super) async fn connect(&self, preferred: &str, times_named: u32, refusers: &[String]) -> Option<Route> {
        if let Some(warm) = self.warm_route().filter(|route| route.address == preferred) {
            return Some(warm);
        }
        let relayed = async {
            if times_named == 0 {
                return None;
            }
            Box::pin(self.routes().relayed(preferred)).await.ok()
        };
        let all = Vec::from_iter(self.options.controllers.iter().filter(|it| !refusers.contains(it)).cloned());
        match (Race { preferred, all: &all, times_named }).run(&*self.platform.net, relayed).await? {
            Winner::Direct(address, stream) => Some(self.routes().direct_over(address, Some(stream))),
            Winner::Relayed(route) => Some(route),
        }
    }

    /// Where to ask instead, if `route` stalls for `patience` from now on. Another route to the same controller is kept for that.
    pub(super) async fn bypass(&self, route: &Route, patience: Duration) -> Option<String> {
        match self.routes().bypass(route, patience).await {
            Ok(other) => {
                self.keep(other);
                Some(route.address.clone())
            }
            Err(NoRoute::OtherLeader(leader)) => {
                self.drop_connection(route);
                Some(leader)
            }
            Err(NoRoute::NotNeeded | NoRoute::NotFound) => None,
        }
    }

    /// This connection has failed, or hangs.
    pub(super) fn drop_connection(&self, failed: &Route) {
        self.warm().take_if(|warm| is_same_way(&warm.route, failed));
    }

    pub(super) fn keep(&self, route: Route) {
        let mut warm = self.warm();
        let since = match &*warm {
            Some(before) if is_same_way(&before.route, &route) => before.since,
            _ => Instant::now(),
        };
        *warm = Some(Warm { route, since });
    }

    pub(super) fn warm_route(&self) -> Option<Route> {
        let mut warm = self.warm();
        warm.take_if(|warm| warm.route.relay.is_some() && warm.since.elapsed() >= RELAY_REUSE);
        warm.as_ref().map(|warm| warm.route.clone())
    }

    fn warm(&self) -> MutexGuard<'_, Option<Warm>> {
        self.warm.lock().expect("no holder of this lock panics")
    }

    /// Waits as long as the controller asks for, and up to half as long again, so that clients do not come back all at once.
    pub(super) async fn hold_off(&self, failure: &Failure) {
        let asked_ms = u64::from(failure.retry_after_ms).min(HOLD_OFF_MS_MAX);
        if asked_ms > 0 {
            let jitter_ms = self.platform.random.below(1 + asked_ms / 2);
            sleep(Duration::from_millis(asked_ms + jitter_ms)).await;
        }
    }

    /// Waits before the next try, and lengthens the pause. There is no pause until every controller was tried once.
    pub(super) async fn back_off(&self, pause: &mut Duration, turn: usize, started: Instant) {
        if turn + 1 >= self.options.controllers.len() {
            let jitter = self.platform.random.below(1 + pause.as_millis() as u64 / 2);
            sleep(*pause + Duration::from_millis(jitter)).await;
            *pause = (*pause * 2).min(if started.elapsed() < ELECTION { PAUSE_MAX } else { PAUSE_MAX_LATER });
        }
    }
}

fn is_same_way(one: &Route, other: &Route) -> bool {
    one.address == other.address && one.relay == other.relay
}
