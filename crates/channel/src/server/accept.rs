//! Accepts connections. Their limits are in [`crate::connections`].

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use rustix::process::{Resource, getrlimit};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc;
use tokio::time::{Instant, Sleep, sleep, sleep_until};
use tonic::transport::server::Connected;

use crate::connections::connection::{Connection, ConnectionLimits};
use crate::network::{BoxStream, Listener};
use crate::peers::peer::Peer;

/// Between two warnings that connections are refused.
const WARN_AGAIN: Duration = Duration::from_secs(60);

/// Files that this process may open.
pub(super) fn files_max() -> usize {
    getrlimit(Resource::Nofile).current.and_then(|files| files.try_into().ok()).unwrap_or(usize::MAX)
}

/// Accepts connections until the server ends. If `accept` fails, for example without free descriptors, it is retried.
pub(super) async fn accept_loop(
    mut listener: Box<dyn Listener>,
    limits: Arc<ConnectionLimits>,
    accepted: mpsc::Sender<io::Result<ServerStream>>,
) {
    let mut warned: Option<Instant> = None;
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                // Closed at once, so that the client can ask another controller. In the kernel's queue it would wait.
                let Some(connection) = limits.open(&peer.address) else {
                    if warned.is_none_or(|when| when.elapsed() >= WARN_AGAIN) {
                        warned = Some(Instant::now());
                        tracing::warn!(connections = limits.connections_max(), "too many connections: more are closed");
                    }
                    continue;
                };
                if accepted.send(Ok(ServerStream::new(stream, peer, connection))).await.is_err() {
                    return;
                }
            }
            // No free descriptor, or the peer has disconnected. Both are temporary.
            Err(_) => sleep(Duration::from_millis(20)).await,
        }
    }
}

/// An accepted connection, which ends itself when it has to be closed.
pub(super) struct ServerStream {
    stream: BoxStream,
    peer: Peer,
    connection: Arc<Connection>,
    /// When to check again whether it may stay open.
    check: Pin<Box<Sleep>>,
}

impl ServerStream {
    fn new(stream: BoxStream, peer: Peer, connection: Arc<Connection>) -> Self {
        let now = Instant::now();
        let check = Box::pin(sleep_until(connection.stays_until(now).unwrap_or(now)));
        Self { stream, peer: peer.on(connection.clone()), connection, check }
    }

    /// Returns an error if the connection has to be closed. Called only when nothing can be read or written, so that it costs little.
    fn poll_end<T>(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<T>> {
        if self.connection.poll_closed(cx).is_ready() {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        loop {
            ready!(self.check.as_mut().poll(cx));
            match self.connection.stays_until(Instant::now()) {
                Some(until) => self.check.as_mut().reset(until),
                None => return Poll::Ready(Err(io::ErrorKind::TimedOut.into())),
            }
        }
    }
}

impl Connected for ServerStream {
    type ConnectInfo = Peer;
    fn connect_info(&self) -> Peer {
        self.peer.clone()
    }
}

impl AsyncRead for ServerStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match Pin::new(&mut self.stream).poll_read(cx, buf) {
            Poll::Pending => self.poll_end(cx),
            read => read,
        }
    }
}

impl AsyncWrite for ServerStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, data: &[u8]) -> Poll<io::Result<usize>> {
        match Pin::new(&mut self.stream).poll_write(cx, data) {
            Poll::Pending => self.poll_end(cx),
            written => written,
        }
    }
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match Pin::new(&mut self.stream).poll_flush(cx) {
            Poll::Pending => self.poll_end(cx),
            flushed => flushed,
        }
    }
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match Pin::new(&mut self.stream).poll_shutdown(cx) {
            Poll::Pending => self.poll_end(cx),
            shut => shut,
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
    use tokio::net::TcpStream;

    use super::*;
    use crate::{Holder, Platform};

    fn accepted(limits: &Arc<ConnectionLimits>, from: &str) -> (ServerStream, tokio::io::DuplexStream) {
        let (ours, theirs) = duplex(64);
        let connection = limits.open(from).expect("there is a place");
        (ServerStream::new(Box::new(ours), Peer::plain(from.to_owned()), connection), theirs)
    }

    #[tokio::test(start_paused = true)]
    async fn slow_and_silent_connections_are_closed_and_proven_ones_are_not() {
        let limits = ConnectionLimits::new(100);
        let (mut silent, _theirs) = accepted(&limits, "10.0.0.1:1");
        assert_eq!(silent.read_u8().await.unwrap_err().kind(), io::ErrorKind::TimedOut);
        let (mut slow, mut theirs) = accepted(&limits, "10.0.0.1:1");
        let begun = Instant::now();
        tokio::spawn(async move {
            while theirs.write_u8(b'P').await.is_ok() {
                sleep(Duration::from_secs(1)).await
            }
        });
        while slow.read_u8().await.is_ok() {}
        assert!(begun.elapsed() < Duration::from_secs(15), "{:?}", begun.elapsed());
        let (mut user, mut theirs) = accepted(&limits, "10.0.0.1:1");
        assert!(user.peer.proved(Holder::User(1)));
        tokio::spawn(async move {
            sleep(Duration::from_secs(120)).await;
            theirs.write_u8(b'a').await
        });
        assert_eq!(user.read_u8().await.unwrap(), b'a');
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_that_reads_no_answer_is_closed_too() {
        let (mut unproven, _theirs) = accepted(&ConnectionLimits::new(100), "10.0.0.1:1");
        let written = unproven.write_all(&[0; 1_000]).await;
        assert_eq!(written.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }

    #[tokio::test]
    async fn a_new_connection_displaces_the_oldest_unproven_one() {
        let listener = Platform::real().net.listen("127.0.0.1:0").await.unwrap();
        let address = listener.address().unwrap();
        let (send, mut incoming) = mpsc::channel(1);
        // Three places.
        tokio::spawn(accept_loop(listener, ConnectionLimits::new(4), send));
        let (mut theirs, mut ours) = (Vec::new(), Vec::new());
        for _ in 0..4 {
            theirs.push(TcpStream::connect(&address).await.unwrap());
            ours.push(incoming.recv().await.unwrap().unwrap());
        }
        assert_eq!(ours[0].read_u8().await.unwrap_err().kind(), io::ErrorKind::ConnectionAborted);
        theirs[3].write_u8(b'a').await.unwrap();
        assert_eq!(ours[3].read_u8().await.unwrap(), b'a');
    }

    #[test]
    fn some_files_are_reserved_for_the_process_itself() {
        assert!(ConnectionLimits::new(files_max()).connections_max() < files_max());
    }
}
