//! Opens the client side of a gRPC connection.

use std::io;
use std::time::Duration;

use hyper_util::rt::TokioIo;
use tokio::io::AsyncWriteExt;
use tokio::time::timeout;
use tonic::transport::{Channel, Endpoint, Uri};
use tower::service_fn;

use crate::network::{BoxFuture, BoxStream, ReadCount, connect_within};
use crate::platform::Platform;
use crate::server::{RELAY_MARK, RELAY_WINDOW_BYTES, WINDOW_BYTES_MAX};

/// A silent peer of a daemon is detected within twice this time.
pub(super) const DAEMON_KEEP_ALIVE: Duration = Duration::from_secs(5);
/// A ping on the connection of a copy waits behind all data in the socket's buffer, which takes minutes on a slow link.
const COPY_PING_ANSWER_MAX: Duration = Duration::from_secs(600);

/// A connection to `address` (`host:port`), which is opened at its first use and reopened when it breaks.
///
/// Every attempt ends within `connect_timeout`, after the first look-up of its host. HTTP/2 pings detect a silent peer within
/// about 10 s. Calls still need time-outs of their own.
pub fn dial(platform: &Platform, address: &str, connect_timeout: Duration) -> Channel {
    lazy_channel(&endpoint(DAEMON_KEEP_ALIVE), connector(platform, address, connect_timeout))
}

/// As [`dial`], for a connection that carries only a copy of the state. The caller has to detect a silent peer.
pub fn dial_for_copy(platform: &Platform, address: &str, connect_timeout: Duration) -> Channel {
    let endpoint = endpoint(DAEMON_KEEP_ALIVE).keep_alive_timeout(COPY_PING_ANSWER_MAX);
    lazy_channel(&endpoint, connector(platform, address, connect_timeout))
}

/// As [`dial`], for the connection to the leader's Raft port in which a follower has all its relays.
pub fn dial_for_relays(platform: &Platform, address: &str, connect_timeout: Duration) -> Channel {
    let connect = connector(platform, address, connect_timeout);
    let endpoint = endpoint(DAEMON_KEEP_ALIVE)
        .initial_stream_window_size(RELAY_WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES_MAX)
        .http2_max_local_error_reset_streams(usize::MAX);
    lazy_channel(&endpoint, move || {
        let connecting = connect();
        Box::pin(async move {
            let mut stream = connecting.await?;
            stream.write_u8(RELAY_MARK).await?;
            Ok(stream)
        })
    })
}

/// As [`dial`], but a silent peer is detected within twice `keep_alive`. `opened`: the first connection, if there is one already.
pub(super) fn dial_with_keep_alive(
    connect: Connector,
    keep_alive: Duration,
    mut opened: Option<BoxStream>,
    received: ReadCount,
) -> Channel {
    lazy_channel(&endpoint(keep_alive), move || {
        let connecting: Connecting = match opened.take() {
            Some(stream) => Box::pin(std::future::ready(Ok(stream))),
            None => connect(),
        };
        let received = received.clone();
        Box::pin(async move { Ok(received.of(connecting.await?)) })
    })
}

/// A channel that uses `stream`, and is not reopened.
pub(super) fn channel_over(stream: BoxStream, keep_alive: Duration) -> Channel {
    let mut stream = Some(stream);
    lazy_channel(&endpoint(keep_alive), move || {
        let closed = || io::Error::new(io::ErrorKind::NotConnected, "the relayed connection has ended");
        Box::pin(std::future::ready(stream.take().ok_or_else(closed)))
    })
}

type Connecting = BoxFuture<'static, io::Result<BoxStream>>;
pub(super) type Connector = Box<dyn Fn() -> Connecting + Send>;

/// `limit` is for the connection and its handshake together.
pub(super) fn connector(platform: &Platform, address: &str, limit: Duration) -> Connector {
    let (net, address) = (platform.net.clone(), address.to_owned());
    Box::new(move || {
        let (connecting, address) = (net.connect(&address), address.clone());
        Box::pin(async move { connect_within(limit, &address, connecting).await })
    })
}

/// As [`connector`], but a host that has accepted the connection within `limit` gets `patience` more for the handshake.
pub(super) fn patient_connector(platform: &Platform, address: &str, limit: Duration, patience: Duration) -> Connector {
    let (net, address) = (platform.net.clone(), address.to_owned());
    Box::new(move || {
        let connecting = net.connect_if_accepted(&address, limit);
        Box::pin(async move { timeout(limit + patience, connecting).await? })
    })
}

fn endpoint(keep_alive: Duration) -> Endpoint {
    // The connector ignores this URI. Host names of slurm.conf need not be valid in one.
    Endpoint::from_static("http://muster")
        .http2_keep_alive_interval(keep_alive)
        .keep_alive_timeout(keep_alive)
        .keep_alive_while_idle(false)
}

fn lazy_channel(endpoint: &Endpoint, connect: impl FnMut() -> Connecting + Send + 'static) -> Channel {
    boxed_lazy_channel(endpoint, Box::new(connect))
}

/// Not generic, so that the client of HTTP/2 is compiled once.
fn boxed_lazy_channel(endpoint: &Endpoint, mut connect: Box<dyn FnMut() -> Connecting + Send>) -> Channel {
    endpoint.connect_with_connector_lazy(service_fn(move |_: Uri| {
        let connecting = connect();
        async move { connecting.await.map(TokioIo::new) }
    }))
}
