//! The network as a trait, because TLS and the simulation replace it.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use muster_proto::wire::knocked::Answer;
use tokio::io::{AsyncRead, AsyncWrite};

use super::connect_within;
use crate::peers::identity::ExpectedPeer;
use crate::peers::peer::Peer;

/// A future that a trait object returns.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A two-way byte stream: a TCP connection, or the simulation's.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin + 'static {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Stream for T {}
/// See [`Stream`].
pub type BoxStream = Box<dyn Stream>;

/// The network. Addresses are `host:port`.
pub trait Net: Send + Sync + 'static {
    /// Opens a connection. The caller limits the time.
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>>;
    /// As [`Net::connect`], but fails if the host has not accepted the connection within `limit`. A TLS handshake may take longer.
    fn connect_if_accepted(&self, address: &str, limit: Duration) -> BoxFuture<'static, io::Result<BoxStream>> {
        let (connecting, address) = (self.connect(address), address.to_owned());
        Box::pin(async move { connect_within(limit, &address, connecting).await })
    }
    /// Protects a connection that was opened in another way, as [`Net::connect`] protects its own.
    fn secure(&self, stream: BoxStream) -> BoxFuture<'static, io::Result<BoxStream>> {
        Box::pin(std::future::ready(Ok(stream)))
    }
    /// Protects the connections of `listener`, as [`Net::listen`] protects its own.
    ///
    /// # Errors
    /// The listener has no address.
    fn secure_listener(&self, listener: Box<dyn Listener>) -> io::Result<Box<dyn Listener>> {
        Ok(listener)
    }
    /// Begins to find the host of `address`, so that a later connection does not depend on the name service.
    fn look_up_ahead(&self, _address: &str) {}
    /// Tries whether the host of `address` is alive. It is if it accepts or refuses a connection in this time.
    fn knock(&self, _address: &str, _within: Duration) -> BoxFuture<'static, Answer> {
        Box::pin(async { Answer::Unknown })
    }
    /// Tries whether `address` accepts a connection in this time. `None`: a failure that says nothing about that host.
    fn probe_port(&self, _address: &str, _within: Duration) -> BoxFuture<'static, Option<Result<(), io::ErrorKind>>> {
        Box::pin(async { None })
    }

    /// Listens; port 0 picks a free one.
    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>>;
    /// When the first certificate expires that this process shows or trusts, seconds since the epoch.
    fn certificates_end_s(&self) -> Option<u64> {
        None
    }
    /// Why others reject the certificate of this process. `None` if they do not, or there is none.
    fn certificate_problem(&self) -> Option<String> {
        None
    }
    /// The version of the cluster's `Trust` by which this process accepts certificates. 0: it has none.
    fn trust_version(&self) -> u64 {
        0
    }
    /// Notes the version that the leader has named, so that other files are renewed. 0: it has named none.
    fn expect_trust_version(&self, _version: u64) {}
    /// The same network, which connects to `who` only. `None` if it cannot check that.
    fn wanting(&self, _who: &ExpectedPeer) -> Option<Arc<dyn Net>> {
        None
    }
}

/// A listening socket.
pub trait Listener: Send + 'static {
    /// Accepts the next connection.
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>>;
    /// Its own address, as `ip:port`.
    fn address(&self) -> io::Result<String>;
    /// Whether each connection takes a file descriptor of this process.
    fn takes_files(&self) -> bool {
        true
    }
}
