//! TCP through tokio.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use muster_proto::wire::knocked::Answer;
use rustix::net::sockopt;
use tokio::net::{TcpListener, TcpSocket, TcpStream};

use super::look_up::{look_up, look_up_ahead};
use super::net::{BoxFuture, BoxStream, Listener, Net};
use crate::peers::peer::Peer;

/// Connections that wait to be accepted. Ten thousand nodes connect at once when their leader dies. The kernel's limit
/// (`net.core.somaxconn`, usually the same) holds too.
const CONNECTIONS_WAITING_MAX: u32 = 4_096;
/// Tries to take a port that is in use: for three seconds.
const BIND_TRIES_MAX: u32 = 60;
const BIND_PAUSE: Duration = Duration::from_millis(50);
/// The pause before each probe of an accepted connection that is silent. The peer's kernel answers it.
const PROBE_PAUSE: Duration = Duration::from_secs(20);
/// A connection is closed after so many probes without an answer: five minutes, the default of `SlurmdTimeout`.
const PROBES_MAX: u32 = 14;

/// The network of this host. Nagle's algorithm is off.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tcp;

impl Net for Tcp {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        let address = address.to_owned();
        Box::pin(async move {
            let stream = TcpStream::connect(&look_up(&address).await?[..]).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream) as BoxStream)
        })
    }

    fn look_up_ahead(&self, address: &str) {
        look_up_ahead(address);
    }

    fn knock(&self, address: &str, within: Duration) -> BoxFuture<'static, Answer> {
        let probe = self.probe_port(address, within);
        Box::pin(async move {
            match probe.await {
                Some(Ok(())) => Answer::Answered,
                Some(Err(io::ErrorKind::ConnectionRefused)) => Answer::Refused,
                Some(Err(_)) => Answer::Silent,
                None => Answer::Unknown,
            }
        })
    }

    fn probe_port(&self, address: &str, within: Duration) -> BoxFuture<'static, Option<Result<(), io::ErrorKind>>> {
        use io::ErrorKind::{ConnectionRefused, ConnectionReset, HostUnreachable, TimedOut};
        let address = address.to_owned();
        Box::pin(async move {
            // A name service that fails says nothing about the host.
            let addresses = look_up(&address).await.ok()?;
            let connected = tokio::time::timeout(within, TcpStream::connect(&addresses[..])).await;
            match connected.map_or(Err(TimedOut), |stream| stream.map_err(|why| why.kind())) {
                Ok(_) | Err(ConnectionReset) => Some(Ok(())),
                Err(kind @ (ConnectionRefused | HostUnreachable | TimedOut)) => Some(Err(kind)),
                Err(_) => None,
            }
        })
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        let address = address.to_owned();
        Box::pin(async move {
            let mut failed = io::Error::from(io::ErrorKind::AddrNotAvailable);
            for address in look_up(&address).await? {
                match listen_when_free(address).await {
                    Ok(listener) => return Ok(Box::new(listener) as Box<dyn Listener>),
                    Err(why) => failed = why,
                }
            }
            Err(failed)
        })
    }
}

/// A daemon that was killed while it started a program leaves its port to that child, until the child reaches exec.
async fn listen_when_free(address: SocketAddr) -> io::Result<TcpListener> {
    for _ in 0..BIND_TRIES_MAX {
        match listen(address) {
            Err(why) if why.kind() == io::ErrorKind::AddrInUse => tokio::time::sleep(BIND_PAUSE).await,
            bound => return bound,
        }
    }
    listen(address)
}

/// Like `TcpListener::bind`, which has a queue of only 128.
fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_reuseaddr(true)?;
    // Accepted sockets inherit these options.
    socket.set_keepalive(true)?;
    sockopt::set_tcp_keepidle(&socket, PROBE_PAUSE)?;
    sockopt::set_tcp_keepintvl(&socket, PROBE_PAUSE)?;
    sockopt::set_tcp_keepcnt(&socket, PROBES_MAX)?;
    socket.bind(address)?;
    socket.listen(CONNECTIONS_WAITING_MAX)
}

impl Listener for TcpListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(async move {
            let (stream, peer) = TcpListener::accept(self).await?;
            stream.set_nodelay(true)?;
            let peer = Peer::of_tcp(peer, stream.local_addr().ok());
            Ok((Box::new(stream) as BoxStream, peer))
        })
    }

    fn address(&self) -> io::Result<String> {
        Ok(self.local_addr()?.to_string())
    }
}
