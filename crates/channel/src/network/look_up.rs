//! Finds the addresses of host names, and remembers them.
//!
//! A name server that is slow or away must not look like a dead peer. So a look-up goes on when its caller gives up, and
//! serves the next try. While no new answer comes, the last good addresses are used.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::pin::pin;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::watch;
use tokio::time::timeout;

use crate::outside::Lane;

/// Longest wait for a name without a known address. By default the resolver tries three servers twice, for 5 s each
/// (resolv.conf(5)).
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(35);
/// Longest wait for a newer answer. A host that has moved is found at once if the name service is well.
const NEWER_ANSWER_MAX: Duration = Duration::from_millis(200);
/// Names that are remembered: twice the nodes of the largest cluster. Beyond it, those that are not being looked up are forgotten.
const NAMES_MAX: usize = 200_000;
/// Look-ups at once. A step on many nodes needs all their names.
const THREADS_MAX: usize = 128;

static LANE: Lane = Lane::new("the name service", THREADS_MAX);
static NAMES: Mutex<BTreeMap<String, Name>> = Mutex::new(BTreeMap::new());

/// What this process knows about one host name.
#[derive(Default)]
struct Name {
    last_good: Vec<IpAddr>,
    /// Why the last look-up failed.
    error: Option<String>,
    /// The last look-up took longer than [`NEWER_ANSWER_MAX`].
    is_slow: bool,
    /// The start of the newest look-up, and a channel that is closed at its end.
    newest: Option<(Instant, watch::Receiver<()>)>,
}

/// The socket addresses of `address`, which is `host:port`.
///
/// # Errors
/// No address of the host is known. The text names the look-up and its cause.
pub async fn look_up(address: &str) -> io::Result<Vec<SocketAddr>> {
    if let Ok(literal) = address.parse() {
        return Ok(vec![literal]);
    }
    let (host, port) = split(address)?;
    let (mut ended, wait) = begin(host);
    let _ = timeout(wait, ended.changed()).await;
    known(host, port)
}

/// Begins to look `address` up, unless it is known. A daemon then has the address if the name service fails later.
pub(super) fn look_up_ahead(address: &str) {
    if let Ok((host, port)) = split(address)
        && address.parse::<SocketAddr>().is_err()
        && known(host, port).is_err()
    {
        begin(host);
    }
}

/// Waits for `connecting`, a connection to `address`, for at most `limit`. The wait for its first look-up does not count.
pub(crate) async fn connect_within<T>(
    limit: Duration,
    address: &str,
    connecting: impl Future<Output = io::Result<T>>,
) -> io::Result<T> {
    let mut connecting = pin!(connecting);
    loop {
        if let Ok(connected) = timeout(limit, &mut connecting).await {
            return connected;
        }
        let Some(mut ended) = first_look_up(address) else { return Err(io::ErrorKind::TimedOut.into()) };
        tokio::select! {
            connected = &mut connecting => return connected,
            _ = ended.changed() => {}
        }
    }
}

/// The look-up that runs for an address of which nothing is known yet.
fn first_look_up(address: &str) -> Option<watch::Receiver<()>> {
    let names = names();
    let name = names.get(split(address).ok()?.0)?;
    let (_, ended) = name.running()?;
    name.last_good.is_empty().then(|| ended.clone())
}

/// Begins a look-up, unless one runs. Returns the channel that is closed at its end, and how long to wait for that.
fn begin(host: &str) -> (watch::Receiver<()>, Duration) {
    let mut names = names();
    if names.len() >= NAMES_MAX {
        names.retain(|_, name| name.running().is_some());
    }
    let name = names.entry(host.to_owned()).or_default();
    let (began, ended) = name.running().cloned().unwrap_or_else(|| (Instant::now(), spawn(host.to_owned())));
    name.newest = Some((began, ended.clone()));
    let wait = if name.last_good.is_empty() {
        FIRST_ANSWER_MAX
    } else if name.is_slow {
        Duration::ZERO
    } else {
        NEWER_ANSWER_MAX.saturating_sub(began.elapsed())
    };
    (ended, wait)
}

fn spawn(host: String) -> watch::Receiver<()> {
    let (running, ended) = watch::channel(());
    crate::tasks::spawn(async move {
        let asked = LANE.call(format!("the look-up of {host}"), FIRST_ANSWER_MAX, move || {
            ask_name_service(&host);
            drop(running);
        });
        // The result is in `NAMES`, also if it comes after the deadline.
        let _ = asked.await;
    });
    ended
}

/// Blocks: it waits for the name service.
fn ask_name_service(host: &str) {
    let began = Instant::now();
    let answer = (host, 0).to_socket_addrs();
    let mut names = names();
    let name = names.entry(host.to_owned()).or_default();
    name.is_slow = began.elapsed() > NEWER_ANSWER_MAX;
    name.error = answer.as_ref().err().map(ToString::to_string);
    if let Ok(found) = answer {
        name.last_good = found.map(|address| address.ip()).collect();
    }
}

fn known(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    let names = names();
    let name = names.get(host);
    if let Some(name) = name.filter(|name| !name.last_good.is_empty()) {
        return Ok(name.last_good.iter().map(|ip| SocketAddr::new(*ip, port)).collect());
    }
    let why = name.and_then(|name| name.error.as_deref()).unwrap_or("the name service does not answer");
    Err(io::Error::other(format!("cannot look up the address of {host}: {why}")))
}

fn split(address: &str) -> io::Result<(&str, u16)> {
    let parts = address.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse().ok()?)));
    parts.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, format!("{address} is not HOST:PORT")))
}

fn names() -> MutexGuard<'static, BTreeMap<String, Name>> {
    NAMES.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Name {
    fn running(&self) -> Option<&(Instant, watch::Receiver<()>)> {
        self.newest.as_ref().filter(|(_, ended)| ended.has_changed().is_ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Acts as a look-up of `host` that runs until the sender is dropped.
    fn hang(host: &str, last_good: &[IpAddr]) -> watch::Sender<()> {
        let (running, ended) = watch::channel(());
        let name = Name { last_good: last_good.to_vec(), newest: Some((Instant::now(), ended)), ..Name::default() };
        names().insert(host.to_owned(), name);
        running
    }

    #[tokio::test(start_paused = true)]
    async fn the_last_good_address_serves_while_the_name_service_hangs() {
        let _running = hang("known", &[[192, 0, 2, 1].into()]);
        assert_eq!(look_up("known:7").await.unwrap(), ["192.0.2.1:7".parse().unwrap()]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_first_look_up_has_its_own_time_and_is_named_in_the_error() {
        let _running = hang("new", &[]);
        let error = connect_within(Duration::from_secs(2), "new:7", look_up("new:7")).await.unwrap_err();
        assert_eq!(error.to_string(), "cannot look up the address of new: the name service does not answer");
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_host_with_a_known_address_gets_no_more_time() {
        let _running = hang("silent", &[[192, 0, 2, 1].into()]);
        let connecting = std::future::pending::<io::Result<()>>();
        let error = connect_within(Duration::from_secs(2), "silent:7", connecting).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
