//! Connects to the first controller that answers. A host without power refuses nothing, and must not delay a command.
//!
//! The preferred controller has a head start. If it has not answered by then, the others are called too, and the first
//! connection wins (as in RFC 8305). A controller that was named as the leader is first tried through a relay.

use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};

use super::route::Route;
use super::transport::CONNECT;
use crate::network::{BoxStream, Net, connect_within};

/// For a controller that is asked because it is next in `slurm.conf`.
const HEAD_START: Duration = Duration::from_millis(40);
/// For one that was named as the leader. No other can do its work, so this doubles each time that it loses.
const LEADER_HEAD_START: Duration = Duration::from_millis(250);

/// The controllers of one try.
pub(super) struct Race<'a> {
    pub(super) preferred: &'a str,
    pub(super) all: &'a [String],
    /// How often the preferred one was named as the leader.
    pub(super) times_named: u32,
}

/// The first connection.
pub(super) enum Winner<'a> {
    Direct(&'a str, BoxStream),
    Relayed(Route),
}

impl<'a> Race<'a> {
    fn head_start(&self) -> Duration {
        match self.times_named {
            0 => HEAD_START,
            times => (LEADER_HEAD_START * (1 << (times - 1).min(8))).min(CONNECT),
        }
    }

    fn others(&self) -> impl Iterator<Item = &'a str> {
        self.all.iter().map(String::as_str).filter(|other| *other != self.preferred)
    }

    /// `relayed`: the search for a relay to the preferred controller. `None`: that controller refused at once, or none answered.
    pub(super) async fn run(&self, net: &dyn Net, relayed: impl Future<Output = Option<Route>>) -> Option<Winner<'a>> {
        let connect = |address: &'a str| {
            let connecting = connect_within(CONNECT, address, net.connect(address));
            async move { Some(Winner::Direct(address, connecting.await.ok()?)) }
        };
        let mut attempts = FuturesUnordered::from_iter([connect(self.preferred)]);
        let relayed = async { relayed.await.map(Winner::Relayed) };
        match tokio::time::timeout(self.head_start(), attempts.next()).await {
            Ok(Some(Some(direct))) => return Some(direct),
            Ok(_) => return relayed.await,
            Err(_) => {}
        }
        let first = tokio::select! {
            biased;
            Some(Some(direct)) = attempts.next() => Some(direct),
            relayed = relayed => relayed,
        };
        if first.is_some() {
            return first;
        }
        attempts.extend(self.others().map(connect));
        attempts.filter_map(std::future::ready).next().await
    }
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::network::{BoxFuture, Listener};

    /// Each address is the time to its connection in milliseconds. Others refuse.
    struct Distances;

    impl Net for Distances {
        fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
            let ms = address.parse().map_err(|_| io::Error::from(io::ErrorKind::ConnectionRefused));
            Box::pin(async move {
                tokio::time::sleep(Duration::from_millis(ms?)).await;
                Ok(Box::new(tokio::io::duplex(1).0) as BoxStream)
            })
        }

        fn listen(&self, _: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
            unreachable!("it only dials")
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_controller_costs_its_head_start_and_a_distant_leader_wins_in_the_end() {
        let all = ["99999", "refuses", "1", "400"].map(str::to_owned);
        let expected = [
            ("99999", 0, Some("1"), 41),
            ("refuses", 0, None, 0),
            ("400", 1, Some("1"), 251),
            ("400", 2, Some("400"), 400),
        ];
        for (preferred, times_named, winner, ms) in expected {
            let began = tokio::time::Instant::now();
            let won = Race { preferred, all: &all, times_named }.run(&Distances, async { None }).await;
            assert_eq!((won.map(name_of), began.elapsed().as_millis()), (winner, ms));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_relay_wins_only_if_the_leader_refuses_or_stays_silent_for_longer() {
        let all = ["99999", "refuses", "1", "300"].map(str::to_owned);
        for (preferred, winner, ms) in [("99999", "relay", 350), ("refuses", "relay", 100), ("300", "300", 300)] {
            let relayed = async {
                tokio::time::sleep(Duration::from_millis(100)).await;
                let channel = crate::dial(&crate::Platform::real(), preferred, CONNECT);
                Some(Route {
                    address: preferred.to_owned(),
                    channel,
                    relay: Some("1".to_owned()),
                    received: Default::default(),
                })
            };
            let began = tokio::time::Instant::now();
            let won = Race { preferred, all: &all, times_named: 1 }.run(&Distances, relayed).await;
            assert_eq!((won.map(name_of), began.elapsed().as_millis()), (Some(winner), ms));
        }
    }

    fn name_of(winner: Winner<'_>) -> &str {
        match winner {
            Winner::Direct(address, _) => address,
            Winner::Relayed(_) => "relay",
        }
    }
}
