//! A listener for connections that another part of this process has accepted.

use std::io;

use tokio::sync::mpsc;

use super::net::{BoxFuture, BoxStream, Listener};
use crate::peers::peer::Peer;

/// Connections that wait to be accepted, as many as in the queue of a socket.
const WAITING_MAX: usize = 4_096;

/// Hands connections to its listener.
#[derive(Clone)]
pub struct Handover(mpsc::Sender<(BoxStream, Peer)>);

struct HandedListener {
    waiting: mpsc::Receiver<(BoxStream, Peer)>,
    address: String,
}

/// A listener that claims `address`, and the way to give it connections.
pub fn handed_listener(address: String) -> (Handover, Box<dyn Listener>) {
    let (handover, waiting) = mpsc::channel(WAITING_MAX);
    (Handover(handover), Box::new(HandedListener { waiting, address }))
}

impl Handover {
    /// Closes the connection if too many wait, or if the listener is gone.
    pub fn hand(&self, stream: BoxStream, peer: Peer) {
        let _ = self.0.try_send((stream, peer));
    }
}

impl Listener for HandedListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(async move { self.waiting.recv().await.ok_or_else(|| io::ErrorKind::BrokenPipe.into()) })
    }

    fn address(&self) -> io::Result<String> {
        Ok(self.address.clone())
    }
}
