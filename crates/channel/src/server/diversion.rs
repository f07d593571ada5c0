//! Takes the connections that carry relays away from the server of the Raft port.
//!
//! Relays use that port, because it is the one link that a follower is known to have. But Raft's own thread serves it, and the
//! traffic of users must not delay that thread. So such a connection begins with a mark, and goes to another server.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::network::{BoxFuture, BoxStream, Handover, Listener};
use crate::peers::peer::Peer;

/// The first byte of a connection that carries relays. HTTP/2 begins with "P".
pub(crate) const RELAY_MARK: u8 = b'R';

/// The same listener, whose connections end at once if they have the mark. They continue at `relays`.
pub fn divert_relays(inner: Box<dyn Listener>, relays: Handover) -> Box<dyn Listener> {
    Box::new(DivertingListener { inner, relays })
}

struct DivertingListener {
    inner: Box<dyn Listener>,
    relays: Handover,
}

impl Listener for DivertingListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(async move {
            let (stream, peer) = self.inner.accept().await?;
            let undecided = Some((self.relays.clone(), peer.clone()));
            Ok((Box::new(Divertible { stream, undecided }) as BoxStream, peer))
        })
    }

    fn address(&self) -> io::Result<String> {
        self.inner.address()
    }

    fn takes_files(&self) -> bool {
        self.inner.takes_files()
    }
}

/// The first read decides, so the server's limits for silent connections apply until then. A server reads before it writes.
struct Divertible {
    stream: BoxStream,
    undecided: Option<(Handover, Peer)>,
}

impl AsyncRead for Divertible {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.undecided.is_none() || buf.remaining() == 0 {
            return Pin::new(&mut self.stream).poll_read(cx, buf);
        }
        let mut byte = [0];
        let mut first = ReadBuf::new(&mut byte);
        ready!(Pin::new(&mut self.stream).poll_read(cx, &mut first))?;
        match self.undecided.take() {
            Some((relays, peer)) if first.filled() == [RELAY_MARK] => {
                let stream = std::mem::replace(&mut self.stream, Box::new(tokio::io::empty()));
                relays.hand(stream, peer);
            }
            _ => buf.put_slice(first.filled()),
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Divertible {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, data: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, data)
    }
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;
    use crate::network::handed_listener;

    async fn read_next(listener: &mut Box<dyn Listener>) -> String {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut text = String::new();
        stream.read_to_string(&mut text).await.unwrap();
        text
    }

    #[tokio::test]
    async fn only_a_connection_with_the_mark_goes_to_the_other_server() {
        let (connections, port) = handed_listener(String::new());
        let (relays, mut other) = handed_listener(String::new());
        let mut port = divert_relays(port, relays);
        for sent in ["PRI", "RPRI"] {
            let (ours, mut theirs) = duplex(8);
            theirs.write_all(sent.as_bytes()).await.unwrap();
            connections.hand(Box::new(ours), Peer::plain("h:1".into()));
        }
        assert_eq!([read_next(&mut port).await, read_next(&mut port).await], ["PRI", ""]);
        assert_eq!(read_next(&mut other).await, "PRI");
    }
}
