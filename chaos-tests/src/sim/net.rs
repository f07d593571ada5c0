//! turmoil's network, as the daemons see it.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::{BoxFuture, BoxStream, Listener, Net, Peer};
use muster_proto::wire::knocked::Answer;
use turmoil::net::{TcpListener, TcpStream};

use super::links::{CuttableStream, Links};
use super::machine::Machine;

/// Connects and listens inside of the simulation, with turmoil's host names.
#[derive(Clone)]
pub(crate) struct SimNet {
    /// The host whose network it is.
    pub(crate) host: String,
    pub(crate) machines: Arc<BTreeMap<String, Machine>>,
    /// `None`: the run cuts no links.
    pub(crate) links: Option<Links>,
}

impl SimNet {
    async fn until_connects(&self, address: &str) {
        if let Some(links) = &self.links {
            links.until_connects(&self.host, host_of(address)).await;
        }
    }

    fn on_link(&self, stream: TcpStream, other_host: impl FnOnce() -> String) -> BoxStream {
        match &self.links {
            Some(links) => Box::new(CuttableStream::new(stream, links.clone(), self.host.clone(), other_host())),
            None => Box::new(stream),
        }
    }
}

fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

impl Net for SimNet {
    /// turmoil cannot tell a dead daemon from a dead host, so the machine says whether its host answers.
    fn knock(&self, address: &str, within: Duration) -> BoxFuture<'static, Answer> {
        let machine = self.machines.get(host_of(address)).cloned();
        let (net, address) = (self.clone(), address.to_owned());
        Box::pin(async move {
            if tokio::time::timeout(within, net.until_connects(&address)).await.is_err() {
                return Answer::Silent;
            }
            let is_silent = || machine.as_ref().is_some_and(Machine::is_silent);
            if is_silent() {
                tokio::time::sleep(within).await;
            }
            if is_silent() { Answer::Silent } else { Answer::Answered }
        })
    }

    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        let (net, address) = (self.clone(), address.to_owned());
        Box::pin(async move {
            net.until_connects(&address).await;
            let stream = TcpStream::connect(address.as_str()).await?;
            Ok(net.on_link(stream, || host_of(&address).to_owned()))
        })
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        // A simulated host has one address, so the daemon always listens on all of them.
        let port = address.rsplit_once(':').map_or("0", |(_, port)| port).to_owned();
        let net = self.clone();
        Box::pin(async move {
            let listener = TcpListener::bind(format!("0.0.0.0:{port}")).await?;
            Ok(Box::new(SimListener(listener, net)) as Box<dyn Listener>)
        })
    }
}

struct SimListener(TcpListener, SimNet);

impl Listener for SimListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(async move {
            let (stream, peer) = self.0.accept().await?;
            let other_host = || turmoil::reverse_lookup(peer.ip()).unwrap_or_default();
            Ok((self.1.on_link(stream, other_host), Peer::plain(peer.to_string())))
        })
    }

    fn address(&self) -> io::Result<String> {
        Ok(self.0.local_addr()?.to_string())
    }

    fn takes_files(&self) -> bool {
        false
    }
}
