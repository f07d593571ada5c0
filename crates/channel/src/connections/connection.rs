//! One accepted connection: who is at its other end, which requests are under way, and when it is closed.
//!
//! ```text
//! accepted ─► unproven ── a request had a valid credential ─► a user's ── idle for a while ─► closed
//!                │                                       └─► trusted: a node, a controller, an administrator
//!                └─ no complete or no valid request in time; or replaced by a new connection ─► closed
//! ```

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use super::shares::{Holder, Share, Shares};
use super::unproven::{Closing, Place, Unproven, source};

/// For the first complete request to arrive. TLS has its own limit before that.
const FIRST_REQUEST: Duration = Duration::from_secs(10);
/// For a request with a valid credential. Longer than any client waits: nodes wait up to 40 s when thousands register.
const PROOF: Duration = Duration::from_secs(45);
/// A user's idle connection is closed after this time. Clients reconnect by themselves.
const IDLE: Duration = Duration::from_secs(600);
/// Requests under way on an unproven connection. Muster's own clients send one and wait for its answer.
const UNPROVEN_REQUESTS_MAX: usize = 4;
/// Further requests that wait for the proof, on all connections together. Each keeps its headers, of up to 64 KiB. One address
/// gets half, which is all the streams of one connection.
const WAITING_MAX: usize = 2_048;

/// Upper limit, however many files this process may open.
const CONNECTIONS_MAX: usize = 200_000;
/// Unproven connections: enough for ten thousand nodes that reconnect at once. Each takes some 20 KB.
const UNPROVEN_MAX: usize = 16_384;
/// Requests under way on proven connections, including waits and watches. Each takes some 10 KB.
const REQUESTS_MAX: usize = 65_536;

/// The limits that all connections of one server share.
#[derive(Debug)]
pub(crate) struct ConnectionLimits {
    connections_max: usize,
    unproven: Unproven,
    proven: Shares,
    requests: Shares,
    waiting: Shares,
}

impl ConnectionLimits {
    /// For a process that may open `files`. Connections may take three quarters of them; the rest is for the process itself. A quarter of
    /// the connections is reserved for nodes, controllers and administrators.
    pub(crate) fn new(files: usize) -> Arc<Self> {
        let connections_max = (files / 4 * 3).clamp(1, CONNECTIONS_MAX);
        Arc::new(Self {
            connections_max,
            unproven: Unproven::default(),
            proven: Shares::new(connections_max, connections_max / 4),
            requests: Shares::new(REQUESTS_MAX, REQUESTS_MAX / 4),
            waiting: Shares::new(WAITING_MAX, 0),
        })
    }

    pub(crate) fn connections_max(&self) -> usize {
        self.connections_max
    }

    /// Admits a connection from `address`, `ip:port`. `None` if there is no room, and no unproven connection to close instead.
    pub(crate) fn open(self: &Arc<Self>, address: &str) -> Option<Arc<Connection>> {
        let (source, closing) = (source(address), Arc::new(Closing::default()));
        let free = self.connections_max.saturating_sub(self.proven.in_use()).min(UNPROVEN_MAX);
        let place = self.unproven.enter(source, closing.clone(), free)?;
        let now = Instant::now();
        let state =
            State { standing: Standing::Unproven { _place: place }, requests: 0, has_request: false, quiet_since: now };
        Some(Arc::new(Connection {
            limits: self.clone(),
            source,
            opened: now,
            closing,
            state: Mutex::new(state),
            room: Notify::new(),
        }))
    }
}

/// Closed by the task that serves it.
#[derive(Debug)]
pub(crate) struct Connection {
    limits: Arc<ConnectionLimits>,
    source: IpAddr,
    opened: Instant,
    closing: Arc<Closing>,
    state: Mutex<State>,
    /// The connection was proven, or a request has ended.
    room: Notify,
}

#[derive(Debug)]
struct State {
    standing: Standing,
    /// Requests under way.
    requests: usize,
    /// A complete request has arrived.
    has_request: bool,
    /// When a request started or ended last.
    quiet_since: Instant,
}

#[derive(Debug)]
enum Standing {
    Unproven { _place: Place },
    Proven { holder: Holder, _share: Share },
}

impl Connection {
    /// A request had a valid credential of `holder`. The first one decides whose connection it is. Returns false if
    /// `holder` has too many connections.
    pub(crate) fn proved(&self, holder: Holder) -> bool {
        let mut state = self.state();
        if matches!(state.standing, Standing::Proven { .. }) {
            return true;
        }
        let Some(share) = self.limits.proven.take(holder, 1) else { return false };
        state.standing = Standing::Proven { holder, _share: share };
        self.room.notify_waiters();
        true
    }

    pub(crate) fn holder(&self) -> Holder {
        match self.state().standing {
            Standing::Unproven { .. } => Holder::Address(self.source),
            Standing::Proven { holder, .. } => holder,
        }
    }

    /// Has it closed as soon as its task runs.
    pub(crate) fn close(&self) {
        self.closing.close();
    }

    pub(crate) fn poll_closed(&self, cx: &mut Context<'_>) -> Poll<()> {
        self.closing.poll(cx)
    }

    /// A complete request has arrived. The time until its answer is the server's.
    pub(crate) fn has_request(&self) {
        self.state().has_request = true;
    }

    /// Starts a request. `None` if too many are under way on this connection or for this user.
    pub(crate) fn begin(self: &Arc<Self>) -> Option<UnderWay> {
        let mut state = self.state();
        let share = match state.standing {
            Standing::Unproven { .. } if state.requests < UNPROVEN_REQUESTS_MAX => None,
            Standing::Unproven { .. } => return None,
            Standing::Proven { holder: Holder::Trusted, .. } => None,
            Standing::Proven { holder, .. } => Some(self.limits.requests.take(holder, 1)?),
        };
        state.requests += 1;
        state.quiet_since = Instant::now();
        drop(state);
        Some(UnderWay { connection: self.clone(), _share: share })
    }

    /// The same, but waits while the connection is unproven and full. A client of HTTP/2 may open all the streams that the server
    /// announces before it has any answer (RFC 9113, 5.1.2).
    pub(crate) async fn begin_in_turn(self: &Arc<Self>) -> Option<UnderWay> {
        let mut place = None;
        loop {
            let room = self.room.notified();
            let holder = self.holder();
            let under_way = self.begin();
            if under_way.is_some() || !matches!(holder, Holder::Address(_)) {
                return under_way;
            }
            if place.is_none() {
                place = Some(self.limits.waiting.take(holder, 1)?);
            }
            room.await;
        }
    }

    /// When to check again whether it may stay open. `None` if it has to be closed.
    pub(crate) fn stays_until(&self, now: Instant) -> Option<Instant> {
        let state = self.state();
        let until = match state.standing {
            Standing::Unproven { .. } if state.has_request => self.opened + PROOF,
            Standing::Unproven { .. } => self.opened + FIRST_REQUEST,
            Standing::Proven { holder: Holder::User(_), .. } if state.requests == 0 => state.quiet_since + IDLE,
            Standing::Proven { .. } => now + IDLE,
        };
        Some(until).filter(|until| *until > now)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A request that is being received, carried out or answered.
#[derive(Debug)]
pub(crate) struct UnderWay {
    connection: Arc<Connection>,
    _share: Option<Share>,
}

impl Drop for UnderWay {
    fn drop(&mut self) {
        let mut state = self.connection.state();
        state.requests -= 1;
        state.quiet_since = Instant::now();
        if matches!(state.standing, Standing::Unproven { .. }) {
            self.connection.room.notify_waiters();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    fn is_open(connection: &Connection) -> bool {
        connection.poll_closed(&mut Context::from_waker(Waker::noop())).is_pending()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_valid_credential_keeps_a_connection_open() {
        let limits = ConnectionLimits::new(100);
        let [silent, garbage, user, node] = [1, 2, 3, 4].map(|host| limits.open(&format!("10.0.0.{host}:1")).unwrap());
        garbage.has_request();
        assert!(user.proved(Holder::User(7)) && node.proved(Holder::Trusted));
        let stays = |now| [&silent, &garbage, &user, &node].map(|one| one.stays_until(now).is_some());
        let start = Instant::now();
        assert_eq!(stays(start), [true; 4]);
        assert_eq!(stays(start + FIRST_REQUEST), [false, true, true, true]);
        assert_eq!(stays(start + PROOF), [false, false, true, true]);
        assert_eq!(stays(start + IDLE), [false, false, false, true]);
        let waits = user.begin().unwrap();
        assert_eq!(stays(start + IDLE * 9), [false, false, true, true]);
        drop(waits);
        assert_eq!(stays(start + IDLE), [false, false, false, true]);
    }

    #[tokio::test]
    async fn unproven_connections_and_one_user_leave_room_for_others() {
        // 75 places, 18 of them reserved.
        let limits = ConnectionLimits::new(100);
        let open = |from: &str| limits.open(from).expect("an unproven connection is closed for it");
        let of_user: Vec<_> = (0..60).map(|_| open("10.0.0.1:1")).take_while(|it| it.proved(Holder::User(1))).collect();
        assert_eq!(of_user.len(), 29);
        let _strangers: Vec<_> = (0..200).map(|_| open("10.0.0.2:1")).collect();
        let nodes: Vec<_> =
            (0..20).map(|_| open("10.0.0.3:1")).inspect(|it| assert!(it.proved(Holder::Trusted))).collect();
        let other = open("10.0.0.1:1");
        assert!(other.proved(Holder::User(2)) && is_open(&other));
        assert!(of_user.iter().chain(&nodes).all(|proven| is_open(proven)));
        assert!(limits.proven.in_use() + limits.unproven.count() <= limits.connections_max);
    }

    #[tokio::test]
    async fn requests_under_way_are_limited_per_connection_and_per_user() {
        let limits = ConnectionLimits::new(100);
        let connection = limits.open("10.0.0.1:1").unwrap();
        let few: Vec<_> = std::iter::from_fn(|| connection.begin()).collect();
        assert_eq!(few.len(), UNPROVEN_REQUESTS_MAX);
        assert!(connection.proved(Holder::User(1)));
        let share: Vec<_> = std::iter::from_fn(|| connection.begin()).collect();
        assert_eq!(share.len(), REQUESTS_MAX / 4 * 3 / 2);
        let other = limits.open("10.0.0.1:1").unwrap();
        assert!(other.proved(Holder::User(2)) && other.begin().is_some());
    }
}
