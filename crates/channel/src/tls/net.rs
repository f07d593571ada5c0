//! A network with TLS on top of another one. Checks the identity of each peer.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use thiserror::Error;
use tokio::io::AsyncReadExt;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::listen::{Served, TlsListener};
use super::material::Tls;
use super::revocable::first_of;
use crate::network::{BoxFuture, BoxStream, Listener, Net};
use crate::peers::identity::ExpectedPeer;

/// Connects to controllers of the cluster, unless [`Net::wanting`] names another peer.
#[derive(Clone)]
pub struct TlsNet {
    inner: Arc<dyn Net>,
    tls: Arc<Tls>,
    wanted: ExpectedPeer,
}

impl TlsNet {
    /// TLS over `inner`.
    pub fn new(inner: Arc<dyn Net>, tls: Arc<Tls>) -> Self {
        Self { inner, tls, wanted: ExpectedPeer::any_replica() }
    }
}

impl Net for TlsNet {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        let connecting = self.inner.connect(address);
        let net = self.clone();
        Box::pin(async move { net.secure(connecting.await?).await })
    }

    fn connect_if_accepted(&self, address: &str, limit: Duration) -> BoxFuture<'static, io::Result<BoxStream>> {
        let connecting = self.inner.connect_if_accepted(address, limit);
        let net = self.clone();
        Box::pin(async move { net.secure(connecting.await?).await })
    }

    fn secure(&self, stream: BoxStream) -> BoxFuture<'static, io::Result<BoxStream>> {
        if !self.tls.dials() {
            return Box::pin(std::future::ready(Ok(stream)));
        }
        let (tls, wanted) = (self.tls.clone(), self.wanted.clone());
        Box::pin(async move {
            tls.clone().refresh().await;
            let result = tls.handshake(handshake(tls.material().dial(wanted), stream)).await;
            if result.as_ref().err().and_then(HandshakeFailed::behind).is_some_and(|it| it.is_refused_by_peer) {
                tls.is_outdated.send_replace(true);
            }
            let stream = result?;
            let certificate = first_of(stream.get_ref().1.peer_certificates());
            Ok(tls.revocable(Box::new(stream), certificate))
        })
    }

    fn probe_port(&self, address: &str, within: Duration) -> BoxFuture<'static, Option<Result<(), io::ErrorKind>>> {
        self.inner.probe_port(address, within)
    }

    fn knock(&self, address: &str, within: Duration) -> BoxFuture<'static, muster_proto::wire::knocked::Answer> {
        self.inner.knock(address, within)
    }

    fn look_up_ahead(&self, address: &str) {
        self.inner.look_up_ahead(address);
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        let (listening, net) = (self.inner.listen(address), self.clone());
        Box::pin(async move { net.secure_listener(listening.await?) })
    }

    fn secure_listener(&self, listener: Box<dyn Listener>) -> io::Result<Box<dyn Listener>> {
        Ok(Box::new(TlsListener::start(listener, Served::Cluster(self.tls.clone()))?))
    }

    fn certificates_end_s(&self) -> Option<u64> {
        self.tls.ends_s()
    }

    fn certificate_problem(&self) -> Option<String> {
        // Daemons ask regularly, so they see changed files without a handshake too.
        crate::tasks::spawn(self.tls.clone().refresh());
        self.tls.own_problem()
    }

    fn trust_version(&self) -> u64 {
        self.tls.material().trust.version
    }

    fn expect_trust_version(&self, version: u64) {
        if version != 0 && version != self.trust_version() {
            self.tls.is_outdated.send_replace(true);
        }
    }

    fn wanting(&self, who: &ExpectedPeer) -> Option<Arc<dyn Net>> {
        Some(Arc::new(Self { wanted: who.clone(), ..self.clone() }))
    }
}

/// The client's side of a handshake.
pub(super) async fn handshake(config: Arc<ClientConfig>, stream: BoxStream) -> io::Result<TlsStream<BoxStream>> {
    // rustls requires a name for each server. It is never sent, because certificates name members of the cluster and not hosts.
    let name = ServerName::try_from("muster.invalid").expect("it is a host name");
    let mut stream = TlsConnector::from(config).connect(name, stream).await.map_err(refused_by_us)?;
    // In TLS 1.3 the server checks our certificate after the handshake. Its first byte says that it was accepted.
    stream.read_u8().await.map_err(refused_by_them)?;
    Ok(stream)
}

/// A connection was made, but the TLS handshake failed.
#[derive(Debug, Error)]
#[error("TLS failed: {why}")]
pub struct HandshakeFailed {
    why: String,
    /// The peer closed the connection without a reason. Otherwise one side refused the other's certificate or protocol, and the next try
    /// will fail too.
    pub only_closed: bool,
    /// The peer has refused the certificate of this process.
    is_refused_by_peer: bool,
}

impl HandshakeFailed {
    /// The failed handshake in an error of a connection, if there is one.
    pub fn behind(why: &io::Error) -> Option<&Self> {
        why.get_ref()?.downcast_ref()
    }

    fn refused(why: impl ToString) -> io::Error {
        Self { why: why.to_string(), only_closed: false, is_refused_by_peer: false }.into()
    }

    fn closed(why: impl ToString) -> io::Error {
        Self { why: why.to_string(), only_closed: true, is_refused_by_peer: false }.into()
    }

    /// With the message of the TLS library, if it is the cause.
    fn other(why: io::Error) -> io::Error {
        let by_tls = why.get_ref().is_some_and(|inner| inner.is::<rustls::Error>());
        Self { why: why.to_string(), only_closed: !by_tls, is_refused_by_peer: false }.into()
    }
}

impl From<HandshakeFailed> for io::Error {
    fn from(why: HandshakeFailed) -> Self {
        Self::new(io::ErrorKind::ConnectionRefused, why)
    }
}

fn refused_by_us(why: io::Error) -> io::Error {
    let cause = why.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    match cause {
        Some(rustls::Error::InvalidMessage(_)) => {
            HandshakeFailed::refused("the peer does not speak TLS (does TLSType differ between slurm.conf files?)")
        }
        Some(rustls::Error::InvalidCertificate(rustls::CertificateError::Other(other))) => {
            HandshakeFailed::refused(other)
        }
        _ if why.kind() == io::ErrorKind::UnexpectedEof => HandshakeFailed::closed("the peer closed the connection"),
        _ => HandshakeFailed::other(why),
    }
}

fn refused_by_them(why: io::Error) -> io::Error {
    let cause = why.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    match cause {
        Some(rustls::Error::AlertReceived(alert)) => {
            let why = format!("the peer refuses this certificate ({alert:?}); its log says why");
            HandshakeFailed { why, only_closed: false, is_refused_by_peer: true }.into()
        }
        _ => HandshakeFailed::other(why),
    }
}
