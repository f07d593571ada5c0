//! The gRPC server with all its limits.

use std::future::Future;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::Routes;
use tonic::transport::Server;

use super::accept::{accept_loop, files_max};
use super::partial_message_limit::{LimitedMessages, PartialMessageLimit};
use super::request_limit::LimitedRequests;
use crate::connections::connection::ConnectionLimits;
use crate::network::Listener;

/// Accepted connections that wait for the server. More wait in the kernel's queue.
const ACCEPTED_WAITING_MAX: usize = 64;
/// Requests under way on one connection.
const STREAMS_PER_CONNECTION_MAX: u32 = 1024;
/// Headers of one request, bytes. Ours have about a hundred.
const HEADER_BYTES_MAX: u32 = 8 * 1024;
/// The same for the REST API: a token with 200 groups has 11 KB, and proxies add cookies of that size.
const WEB_HEADER_BYTES_MAX: u32 = 64 * 1024;
/// The connection of a peer that does not answer a ping for so long is closed.
const PING_EVERY: Duration = Duration::from_secs(10);

/// Relays of one follower: one for each connection that a server can have.
const RELAYS_MAX: u32 = 200_000;
/// Data of one relay that may be under way, bytes.
pub(crate) const RELAY_WINDOW_BYTES: u32 = 256 * 1024;
/// The largest window of HTTP/2. With it, a relay whose host does not read holds up no other relay of its follower.
pub(crate) const WINDOW_BYTES_MAX: u32 = i32::MAX as u32;

/// Who connects to a port.
#[derive(Clone, Copy, Debug)]
pub enum PortKind {
    /// Muster's programs, and monitoring.
    Own,
    /// The same on a node. It sends no pings, because a stopped `srun` answers none and must keep its step.
    Node,
    /// Any client of HTTP, also through a proxy.
    Web,
    /// Followers, each with all its relays in one connection.
    Relays,
}

/// Serves `routes` on `listener` until `stop` resolves, and finishes the requests under way.
///
/// # Errors
/// The server failed. A failing `accept` is retried, and never fatal.
pub async fn serve(
    listener: Box<dyn Listener>,
    routes: Routes,
    stop: impl Future<Output = ()> + Send,
) -> Result<(), tonic::transport::Error> {
    serve_for(PortKind::Own, listener, routes, stop).await
}

/// As [`serve`], with the limits for this kind of port.
///
/// # Errors
/// The server failed.
pub async fn serve_for(
    kind: PortKind,
    listener: Box<dyn Listener>,
    routes: Routes,
    stop: impl Future<Output = ()> + Send,
) -> Result<(), tonic::transport::Error> {
    let header_bytes_max = match kind {
        PortKind::Own | PortKind::Node | PortKind::Relays => HEADER_BYTES_MAX,
        PortKind::Web => WEB_HEADER_BYTES_MAX,
    };
    let (accepted, incoming) = mpsc::channel(ACCEPTED_WAITING_MAX);
    // A JoinSet aborts its tasks when it is dropped, so the socket closes with this future.
    let mut accepting = JoinSet::new();
    let files = if listener.takes_files() { files_max() } else { usize::MAX };
    accepting.spawn(accept_loop(listener, ConnectionLimits::new(files), accepted));
    let limit = PartialMessageLimit::of_server();
    let port_has_grpc = !matches!(kind, PortKind::Web);
    let ping_every = if matches!(kind, PortKind::Node) { None } else { Some(PING_EVERY) };
    let limited =
        move |inner| LimitedRequests { inner: LimitedMessages { inner, limit: limit.clone() }, port_has_grpc };
    let server = match kind {
        PortKind::Own | PortKind::Node | PortKind::Web => {
            Server::builder().max_concurrent_streams(STREAMS_PER_CONNECTION_MAX)
        }
        // HTTP/2 closes a connection with many cancelled streams. Here they are of many hosts, and no attack of the follower.
        PortKind::Relays => Server::builder()
            .max_concurrent_streams(RELAYS_MAX)
            .initial_stream_window_size(RELAY_WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES_MAX)
            .http2_max_pending_accept_reset_streams(Some(RELAYS_MAX as usize))
            .http2_max_local_error_reset_streams(Some(usize::MAX)),
    };
    server
        .layer(tower::layer::layer_fn(limited))
        // For monitoring (Prometheus, load balancers) on the same port.
        .accept_http1(true)
        .http2_max_header_list_size(header_bytes_max)
        .http2_keepalive_interval(ping_every)
        .http2_keepalive_timeout(Some(PING_EVERY))
        .add_routes(routes)
        .serve_with_incoming_shutdown(ReceiverStream::new(incoming), stop)
        .await
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::network::{BoxFuture, BoxStream};
    use crate::peers::peer::Peer;

    /// A listener that never accepts a connection. Dropping it closes the channel.
    struct IdleListener(#[expect(dead_code, reason = "dropped with the socket")] mpsc::Sender<()>);

    impl Listener for IdleListener {
        fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
            Box::pin(std::future::pending())
        }
        fn address(&self) -> io::Result<String> {
            Ok("quiet:1".to_owned())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_aborted_server_closes_its_socket() {
        let (open, mut closed) = mpsc::channel(1);
        let serving = tokio::spawn(serve(Box::new(IdleListener(open)), Routes::default(), std::future::pending()));
        tokio::time::sleep(Duration::from_secs(1)).await;
        serving.abort();
        let closed = tokio::time::timeout(Duration::from_secs(1), closed.recv()).await;
        assert_eq!(closed, Ok(None));
    }
}
