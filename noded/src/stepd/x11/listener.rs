//! The port of a display. All users of the node can connect to it, so only clients with the cookie get into the queue.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use muster_channel::x11::{Cookie, FIRST_PORT, read_setup, socket_path};
use nix::libc::{EADDRNOTAVAIL, EAFNOSUPPORT};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::{sleep, timeout};

/// Lower numbers are left to real X servers.
const DISPLAYS: Range<u16> = 10..800;
/// Connections to one address of a display that have not shown the cookie. Another one closes the oldest.
const X11_UNCHECKED_MAX: usize = 256;
/// X11 clients of a job on a node that wait to be forwarded. More are closed.
const X11_WAITING_MAX: usize = 128;
const COOKIE_WAIT: Duration = Duration::from_secs(10);
const ACCEPT_AGAIN: Duration = Duration::from_millis(20);

/// A client that has shown the cookie.
pub(super) struct Client {
    pub(super) socket: TcpStream,
    /// What was read from it.
    pub(super) setup: Vec<u8>,
}

/// The first free display, and its sockets.
pub(super) async fn bind() -> io::Result<(u16, Vec<TcpListener>)> {
    // A server with only a unix socket has the same entry in an authority file.
    for display in DISPLAYS.filter(|display| !Path::new(&socket_path(*display)).exists()) {
        match bind_loopback(FIRST_PORT + display).await {
            Err(e) if e.kind() == ErrorKind::AddrInUse => {}
            bound => return Ok((display, bound?)),
        }
    }
    Err(io::Error::other("no display number is free"))
}

/// Accepts clients until this process ends.
pub(super) fn accept(listeners: Vec<TcpListener>, cookie: Cookie) -> mpsc::Receiver<Client> {
    let (queue, clients) = mpsc::channel(X11_WAITING_MAX);
    for listener in listeners {
        spawn_local(accept_loop(listener, cookie, queue.clone()));
    }
    clients
}

/// Both addresses of `localhost`: a user who listened on the other one would get the cookie.
async fn bind_loopback(port: u16) -> io::Result<Vec<TcpListener>> {
    let v4 = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
    match TcpListener::bind((Ipv6Addr::LOCALHOST, port)).await {
        Err(e) if matches!(e.raw_os_error(), Some(EADDRNOTAVAIL | EAFNOSUPPORT)) => Ok(vec![v4]),
        v6 => Ok(vec![v4, v6?]),
    }
}

async fn accept_loop(listener: TcpListener, cookie: Cookie, queue: mpsc::Sender<Client>) {
    let mut checks = VecDeque::<JoinHandle<_>>::new();
    loop {
        let Ok((socket, _)) = listener.accept().await else {
            sleep(ACCEPT_AGAIN).await;
            continue;
        };
        checks.retain(|check| !check.is_finished());
        checks.push_back(spawn_local(check(socket, cookie, queue.clone())));
        checks.drain(..checks.len().saturating_sub(X11_UNCHECKED_MAX)).for_each(|oldest| oldest.abort());
    }
}

async fn check(mut socket: TcpStream, cookie: Cookie, queue: mpsc::Sender<Client>) {
    if let Ok(Ok(setup)) = timeout(COOKIE_WAIT, read_setup(&mut socket, &cookie)).await {
        let _full = queue.try_send(Client { socket, setup: [&setup[..], &cookie].concat() });
    }
}
