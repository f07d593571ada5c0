//! turmoil's network, as the daemons see it.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::{BoxFuture, BoxStream, Listener, Net, Peer};
use muster_proto::wire::knocked::Answer;
use turmoil::net::{TcpListener, TcpStream};

use super::machine::Machine;

/// Connects and listens inside of the simulation, with turmoil's host names.
pub(crate) struct SimNet {
    pub(crate) machines: Arc<BTreeMap<String, Machine>>,
}

impl Net for SimNet {
    /// turmoil cannot tell a dead daemon from a dead host, so the machine says whether its host answers.
    fn knock(&self, address: &str, within: Duration) -> BoxFuture<'static, Answer> {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        let machine = self.machines.get(host).cloned();
        Box::pin(async move {
            let is_silent = || machine.as_ref().is_some_and(Machine::is_silent);
            if is_silent() {
                tokio::time::sleep(within).await;
            }
            if is_silent() { Answer::Silent } else { Answer::Answered }
        })
    }

    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        let address = address.to_owned();
        Box::pin(async move { Ok(Box::new(TcpStream::connect(address).await?) as BoxStream) })
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        // A simulated host has one address, so the daemon always listens on all of them.
        let port = address.rsplit_once(':').map_or("0", |(_, port)| port).to_owned();
        Box::pin(async move {
            let listener = TcpListener::bind(format!("0.0.0.0:{port}")).await?;
            Ok(Box::new(SimListener(listener)) as Box<dyn Listener>)
        })
    }
}

struct SimListener(TcpListener);

impl Listener for SimListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(async move {
            let (stream, peer) = self.0.accept().await?;
            Ok((Box::new(stream) as BoxStream, Peer::plain(peer.to_string())))
        })
    }

    fn address(&self) -> io::Result<String> {
        Ok(self.0.local_addr()?.to_string())
    }

    fn takes_files(&self) -> bool {
        false
    }
}
