//! Connections without a valid credential so far.
//!
//! They may take all room that is free. When there is none, the oldest connection of the address with the most of them is closed. So a flood
//! from one address displaces itself, and a command, which sends its credential within milliseconds, is served.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};

use futures::task::AtomicWaker;

/// Tells the task that serves a connection to close it.
#[derive(Debug, Default)]
pub(crate) struct Closing {
    asked: AtomicBool,
    task: AtomicWaker,
}

impl Closing {
    pub(crate) fn close(&self) {
        self.asked.store(true, Ordering::Release);
        self.task.wake();
    }

    pub(crate) async fn wait(&self) {
        std::future::poll_fn(|cx| self.poll(cx)).await;
    }

    pub(crate) fn poll(&self, cx: &mut Context<'_>) -> Poll<()> {
        self.task.register(cx.waker());
        if self.asked.load(Ordering::Acquire) { Poll::Ready(()) } else { Poll::Pending }
    }
}

/// The source of an unproven connection from `ip:port`: the address, or for IPv6 the network of 64 bits, because one host can use all of
/// its addresses.
pub(crate) fn source(address: &str) -> IpAddr {
    let ip = address.parse().map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |socket: SocketAddr| socket.ip().to_canonical());
    match ip {
        IpAddr::V4(_) => ip,
        IpAddr::V6(ip) => IpAddr::V6(Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64)),
    }
}

/// Clones share the connections.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unproven(Arc<Mutex<Waiting>>);

#[derive(Debug, Default)]
struct Waiting {
    count: usize,
    next: u64,
    /// By number, so that the oldest comes first.
    by_source: BTreeMap<IpAddr, BTreeMap<u64, Arc<Closing>>>,
    /// The same addresses, ordered by how many connections they have.
    by_count: BTreeSet<(usize, IpAddr)>,
}

/// An open unproven connection. Dropping it makes room for another.
#[derive(Debug)]
pub(crate) struct Place {
    unproven: Unproven,
    source: IpAddr,
    number: u64,
}

impl Unproven {
    /// Adds a connection, of `max` at most. `None` if there is no room, and no connection to close.
    pub(crate) fn enter(&self, source: IpAddr, closing: Arc<Closing>, max: usize) -> Option<Place> {
        let mut waiting = self.waiting();
        while waiting.count >= max {
            waiting.displace_one()?.close();
        }
        let number = waiting.next;
        waiting.next += 1;
        waiting.change(source, |own| drop(own.insert(number, closing)));
        Some(Place { unproven: self.clone(), source, number })
    }

    /// Closes the oldest connection of the address with the most.
    pub(crate) fn displace_one(&self) {
        if let Some(closing) = self.waiting().displace_one() {
            closing.close();
        }
    }

    #[cfg(test)]
    pub(crate) fn count(&self) -> usize {
        self.waiting().count
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Waiting {
    fn displace_one(&mut self) -> Option<Arc<Closing>> {
        let (_, source) = *self.by_count.last()?;
        let mut displaced = None;
        self.change(source, |own| displaced = own.pop_first());
        displaced.map(|(_, closing)| closing)
    }

    /// Changes the connections of one address, and updates order and count.
    fn change(&mut self, source: IpAddr, how: impl FnOnce(&mut BTreeMap<u64, Arc<Closing>>)) {
        let own = self.by_source.entry(source).or_default();
        let before = own.len();
        how(own);
        let now = own.len();
        if now == 0 {
            self.by_source.remove(&source);
        }
        self.by_count.remove(&(before, source));
        if now > 0 {
            self.by_count.insert((now, source));
        }
        self.count = self.count - before + now;
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        // If it was displaced, it is not there any more.
        self.unproven.waiting().change(self.source, |own| drop(own.remove(&self.number)));
    }
}

#[cfg(test)]
mod tests {
    use std::task::Waker;

    use super::*;

    struct One {
        closing: Arc<Closing>,
        _place: Place,
    }

    impl One {
        fn is_open(&self) -> bool {
            self.closing.poll(&mut Context::from_waker(Waker::noop())).is_pending()
        }
    }

    fn enter(unproven: &Unproven, from: &str) -> One {
        let closing = Arc::new(Closing::default());
        let place = unproven.enter(source(from), closing.clone(), 10).expect("another connection is closed for it");
        One { closing, _place: place }
    }

    #[test]
    fn a_flood_from_one_address_displaces_itself_the_oldest_first() {
        let unproven = Unproven::default();
        let other = enter(&unproven, "10.0.0.2:1");
        let flood: Vec<One> = (0..30).map(|_| enter(&unproven, "10.0.0.1:1")).collect();
        assert!(other.is_open());
        let newcomers: Vec<One> = (0..3).map(|_| enter(&unproven, "10.0.0.3:1")).collect();
        assert!(newcomers.iter().all(One::is_open));
        let open = flood.iter().filter(|one| one.is_open()).count();
        assert_eq!((open, flood.last().unwrap().is_open(), unproven.count()), (6, true, 10));
        drop((other, flood, newcomers));
        assert_eq!(unproven.count(), 0);
        assert!(unproven.waiting().by_count.is_empty() && unproven.waiting().by_source.is_empty());
        assert!(unproven.enter(source("10.0.0.1:1"), Arc::default(), 0).is_none());
    }

    #[test]
    fn all_addresses_of_an_ipv6_host_count_as_one() {
        assert_eq!(source("[2001:db8::1]:5"), source("[2001:db8::ffff:2]:6"));
        assert_ne!(source("[2001:db8::1]:5"), source("[2001:db8:0:1::1]:5"));
        assert_eq!(source("[::ffff:10.0.0.1]:5"), source("10.0.0.1:7"));
    }
}
