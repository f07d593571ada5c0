//! A connection on a link that can be cut. The receiver holds back a message that the link would lose, and all that follow it.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use turmoil::net::TcpStream;

use super::table::Links;

/// Most bytes of one read.
const READ_BYTES_MAX: usize = 16 * 1024;

pub(in crate::sim) struct CuttableStream {
    stream: TcpStream,
    links: Links,
    own_host: String,
    other_host: String,
    /// The next message, which turmoil has delivered. It is empty at the end of the stream.
    held: Option<io::Result<Vec<u8>>>,
}

impl CuttableStream {
    pub(in crate::sim) fn new(stream: TcpStream, links: Links, own_host: String, other_host: String) -> Self {
        Self { stream, links, own_host, other_host, held: None }
    }
}

impl AsyncRead for CuttableStream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.held.is_none() {
            let mut bytes = [0; READ_BYTES_MAX];
            let mut message = ReadBuf::new(&mut bytes);
            let read = ready!(Pin::new(&mut this.stream).poll_read(cx, &mut message));
            this.held = Some(read.map(|()| message.filled().to_vec()));
        }
        let size = this.held.iter().flatten().map(Vec::len).sum();
        ready!(this.links.poll_passes(&this.other_host, &this.own_host, size, cx));
        let mut message = this.held.take().expect("it was just read")?;
        let rest = message.split_off(message.len().min(buf.remaining()));
        buf.put_slice(&message);
        if !rest.is_empty() {
            this.held = Some(Ok(rest));
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for CuttableStream {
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
