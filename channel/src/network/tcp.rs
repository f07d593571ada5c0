//! TCP through tokio.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use muster_proto::wire::knocked::Answer;
use tokio::net::{TcpListener, TcpSocket, TcpStream};

use super::look_up::{look_up, look_up_ahead};
use super::net::{BoxFuture, BoxStream, Listener, Net};
use crate::peers::peer::Peer;

/// Connections that wait to be accepted. Ten thousand nodes connect at once when their leader dies. The kernel's limit
/// (`net.core.somaxconn`, usually the same) holds too.
const CONNECTIONS_WAITING_MAX: u32 = 4_096;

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
        let address = address.to_owned();
        Box::pin(async move {
            // A name service that fails says nothing about the host.
            let Ok(addresses) = look_up(&address).await else { return Answer::Unknown };
            match tokio::time::timeout(within, TcpStream::connect(&addresses[..])).await {
                Ok(Ok(_)) => Answer::Answered,
                Ok(Err(why)) => match why.kind() {
                    io::ErrorKind::ConnectionRefused | io::ErrorKind::ConnectionReset => Answer::Answered,
                    io::ErrorKind::HostUnreachable | io::ErrorKind::TimedOut => Answer::Silent,
                    _ => Answer::Unknown,
                },
                Err(_) => Answer::Silent,
            }
        })
    }

    fn is_plain_tcp(&self) -> bool {
        true
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        let address = address.to_owned();
        Box::pin(async move {
            let mut failed = io::Error::from(io::ErrorKind::AddrNotAvailable);
            for address in look_up(&address).await? {
                match listen(address) {
                    Ok(listener) => return Ok(Box::new(listener) as Box<dyn Listener>),
                    Err(why) => failed = why,
                }
            }
            Err(failed)
        })
    }
}

/// Like `TcpListener::bind`, which has a queue of only 128.
fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_reuseaddr(true)?;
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
