//! Finds a way to the leader: directly, or through a follower that relays the connection
//! (docs/internals/clients.md#relays).
//!
//! A link can fail in one direction, or only for large packets, and a leader can be merely busy. No time-out tells these apart. So a
//! route is left only for one that has answered a full-sized probe, while its own probe, which had a head start, has no answer. A probe
//! also waits behind a large answer on a slow link, so a route on which as many bytes arrive counts as working.

use std::error::Error;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use muster_proto::wire::relay_client::RelayClient;
use muster_proto::wire::relay_frame::Body;
use muster_proto::wire::{NotLeader, Padding, RelayTarget};
use tokio::time::{Instant, sleep, timeout};
use tonic::transport::Channel;

use super::dial::{Connector, DAEMON_KEEP_ALIVE, channel_over, connector, dial_with_keep_alive, patient_connector};
use super::transport::CONNECT;
use crate::names::Names;
use crate::network::{BoxStream, RELAY_MESSAGE_BYTES_MAX, ReadCount, Tunnel};
use crate::platform::Platform;

/// A relay is tried beside a connection that has not answered for so long. Its probe is sent after half of that time.
pub const STALL: Duration = Duration::from_millis(600);
/// More than a jumbo frame of 9,000 bytes holds.
const PROBE_BYTES: usize = 10_000;
/// The first follower has this head start before the last one is tried too, however many there are. So a command is served as soon by
/// five controllers as by three.
const FOLLOWER_HEAD_START: Duration = Duration::from_millis(200);
/// Longest wait for a further follower when one has not relayed. The leader may be dead, and a silent follower must not delay a failover.
const AFTER_REFUSAL: Duration = Duration::from_millis(400);
/// Longest wait for a new route, from its connection to the answer to its probe.
const OPEN_MAX: Duration = Duration::from_secs(4);

/// A connection to a controller.
#[derive(Clone)]
pub struct Route {
    /// `host:port` of the controller.
    pub address: String,
    /// Calls on it reach that controller.
    pub channel: Channel,
    /// `host:port` of the follower that relays it. `None`: it is direct.
    pub relay: Option<String>,
    pub(super) received: ReadCount,
}

/// Why there is no other route.
#[derive(Debug, PartialEq, Eq)]
pub enum NoRoute {
    /// The present one works.
    NotNeeded,
    /// A follower says that the controller at this address leads.
    OtherLeader(String),
    /// No controller relays.
    NotFound,
}

/// See the module.
pub struct RouteFinder {
    pub(super) platform: Platform,
    pub(super) names: Names,
    /// `host:port` of every controller.
    pub(super) controllers: Vec<String>,
    pub(super) keep_alive: Duration,
}

impl RouteFinder {
    /// For a daemon. `controllers`: `host:port` of each one.
    pub fn new(platform: Platform, names: Names, controllers: Vec<String>) -> Self {
        Self { platform, names, controllers, keep_alive: DAEMON_KEEP_ALIVE }
    }

    /// The direct route to `address`. It connects at its first use.
    pub fn direct(&self, address: &str) -> Route {
        self.direct_over(address, None)
    }

    /// As [`RouteFinder::direct`], for a caller that comes with thousands of others. A silent host is given up as soon, but one that
    /// has accepted the connection gets `patience` for its handshake.
    pub fn direct_with_patience(&self, address: &str, patience: Duration) -> Route {
        self.direct_by(address, patient_connector(&self.platform, address, CONNECT, patience), None)
    }

    /// `opened`: its first connection, if there is one already.
    pub(super) fn direct_over(&self, address: &str, opened: Option<BoxStream>) -> Route {
        self.direct_by(address, connector(&self.platform, address, CONNECT), opened)
    }

    fn direct_by(&self, address: &str, connect: Connector, opened: Option<BoxStream>) -> Route {
        let received = ReadCount::default();
        let channel = dial_with_keep_alive(connect, self.keep_alive, opened, received.clone());
        Route { address: address.to_owned(), channel, relay: None, received }
    }

    /// The direct route to `address`, if full-sized messages pass it in both directions.
    pub async fn working_direct(&self, address: &str) -> Option<Route> {
        let route = self.direct(address);
        let passes = timeout(OPEN_MAX, probe(&route.channel)).await == Ok(true);
        if passes { Some(route) } else { None }
    }

    /// Another route to the same controller, if `route` answers no probe for `patience`. Run it beside the call that waits.
    ///
    /// # Errors
    /// See [`NoRoute`].
    pub async fn bypass(&self, route: &Route, patience: Duration) -> Result<Route, NoRoute> {
        if self.followers(&route.address).is_empty() {
            return Err(NoRoute::NotFound);
        }
        let received_before = route.received.bytes();
        sleep(patience / 2).await;
        let other = async {
            sleep(patience / 2).await;
            if route.relay.is_some() { self.any(&route.address).await } else { self.relayed(&route.address).await }
        };
        let other = tokio::select! {
            biased;
            true = probe(&route.channel) => return Err(NoRoute::NotNeeded),
            other = Box::pin(other) => other?,
        };
        if route.received.bytes() - received_before >= PROBE_BYTES { Err(NoRoute::NotNeeded) } else { Ok(other) }
    }

    /// The first route to `leader` that works.
    async fn any(&self, leader: &str) -> Result<Route, NoRoute> {
        tokio::select! {
            biased;
            Some(direct) = self.working_direct(leader) => Ok(direct),
            relayed = self.relayed(leader) => relayed,
        }
    }

    /// A route to `leader` through the first follower that full-sized messages pass.
    ///
    /// # Errors
    /// See [`NoRoute`].
    pub async fn relayed(&self, leader: &str) -> Result<Route, NoRoute> {
        let mut followers = self.followers(leader);
        if !followers.is_empty() {
            // The followers share the hosts that need them.
            let first = self.platform.random.below(followers.len() as u64) as usize;
            followers.rotate_left(first);
        }
        // A follower can lack the link to the leader too, so none of them is waited for alone.
        let (began, mut last_start) = (Instant::now(), Duration::ZERO);
        let mut tries = FuturesUnordered::new();
        let gaps = u32::try_from(followers.len()).unwrap_or(u32::MAX).saturating_sub(1).max(1);
        for (turn, follower) in (0..).zip(followers) {
            last_start = FOLLOWER_HEAD_START * turn / gaps;
            tries.push(self.try_after(last_start, follower, leader));
        }
        let mut wait = Duration::MAX;
        while let Ok(Some(tried)) = timeout(wait, tries.next()).await {
            match tried {
                None => {}
                Some(Err(NoRoute::NotFound)) => wait = last_start.saturating_sub(began.elapsed()) + AFTER_REFUSAL,
                Some(found) => return found,
            }
        }
        Err(NoRoute::NotFound)
    }

    fn followers(&self, leader: &str) -> Vec<&str> {
        self.controllers.iter().map(String::as_str).filter(|address| *address != leader).collect()
    }

    /// `None`: the follower was not reached.
    async fn try_after(&self, delay: Duration, follower: &str, leader: &str) -> Option<Result<Route, NoRoute>> {
        sleep(delay).await;
        let reached = self.working_direct(follower).await?;
        Some(timeout(OPEN_MAX, self.through(reached, leader)).await.unwrap_or(Err(NoRoute::NotFound)))
    }

    async fn through(&self, follower: Route, leader: &str) -> Result<Route, NoRoute> {
        let Tunnel { stream, outgoing, incoming } = Tunnel::open();
        let target = RelayTarget { name: self.names.name(leader), address: leader.to_owned() };
        let opened = client(&follower.channel).open(outgoing.after(Body::Target(target))).await;
        let mut frames = opened.map_err(|_| NoRoute::NotFound)?.into_inner();
        match frames.message().await.ok().flatten().and_then(|frame| frame.body) {
            Some(Body::Accepted(_)) => incoming.read_from(frames),
            Some(Body::Refused(NotLeader { leader_address, leader_name, .. })) if !leader_address.is_empty() => {
                self.names.learn(&leader_address, &leader_name);
                return Err(NoRoute::OtherLeader(leader_address));
            }
            _ => return Err(NoRoute::NotFound),
        }
        let stream = self.platform.net.secure(stream).await.map_err(|_| NoRoute::NotFound)?;
        let received = ReadCount::default();
        let channel = channel_over(received.of(stream), self.keep_alive);
        if !probe(&channel).await {
            return Err(NoRoute::NotFound);
        }
        Ok(Route { address: leader.to_owned(), channel, relay: Some(follower.address), received })
    }
}

/// Whether the controller answers a full-sized message. It can wait for as long as the channel does.
async fn probe(channel: &Channel) -> bool {
    match client(channel).probe(Padding { bytes: vec![0; PROBE_BYTES].into() }).await {
        Ok(_) => true,
        // A refusal is an answer too, as from a controller that has no room. A failure of the connection has a source.
        Err(status) => status.source().is_none(),
    }
}

fn client(channel: &Channel) -> RelayClient<Channel> {
    RelayClient::new(channel.clone()).max_decoding_message_size(RELAY_MESSAGE_BYTES_MAX)
}
