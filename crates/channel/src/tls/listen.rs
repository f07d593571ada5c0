//! A listening socket for TLS. It also accepts unencrypted HTTP, so that the service can say that TLS is required.
//!
//! ```text
//! accepted ─► silent: the oldest is closed when there is no room ─► first message ─► handshake, limited per address ─► served
//! ```

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use rustls::pki_types::CertificateDer;
use rustls::server::Acceptor;
use tokio::io::AsyncWriteExt;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_rustls::{LazyConfigAcceptor, StartHandshake};

use super::client_verifier::naming_client;
use super::first_byte::{PeekedStream, TLS, is_http};
use super::material::{Tls, WELCOMED};
use super::provider::ServerConfigs;
use super::revocable::first_of;
use super::web_certificate::WebCertificate;
use crate::connections::shares::{Holder, Shares};
use crate::connections::unproven::{Closing, Unproven, source};
use crate::network::{BoxFuture, BoxStream, Listener};
use crate::peers::identity::{Identity, key_id};
use crate::peers::peer::Peer;
use crate::peers::peer::{Clients, Rules};
use crate::platform::WallClock;

/// Connections that have not finished their handshake. More wait in the kernel's queue.
const HANDSHAKES_MAX: usize = 1024;
/// For the peer's first message, and again for the rest of the handshake.
const HANDSHAKE: Duration = Duration::from_secs(3);
/// Connections that wait for the server.
const READY_MAX: usize = 64;
/// Pause after `accept` has failed.
const ACCEPT_PAUSE: Duration = Duration::from_millis(20);
/// Least time between two log lines about refused connections. Refusals in between are only counted, so that a flood of
/// them cannot fill the disk.
const LOG_EVERY_MS: u64 = 1_000;
/// Sent after the handshake. Its value has no meaning.
const WELCOME: u8 = 1;

type Ready = (BoxStream, Peer);

/// The certificate that a listener shows.
pub(super) enum Served {
    Cluster(Arc<Tls>),
    Web(Arc<WebCertificate>, WallClock),
}

/// TLS on `inner` with a site's own certificate. Clients need TLS, and are not asked for a certificate.
///
/// # Errors
/// The socket has no address.
pub fn listen_for_browsers(
    inner: Box<dyn Listener>,
    certificate: WebCertificate,
    wall_ms: WallClock,
) -> io::Result<Box<dyn Listener>> {
    Ok(Box::new(TlsListener::start(inner, Served::Web(Arc::new(certificate), wall_ms))?))
}

impl Served {
    fn rules(&self) -> Rules {
        match self {
            Self::Cluster(tls) => tls.rules(),
            Self::Web(..) => Rules { daemons: true, clients: Clients::Tls },
        }
    }

    async fn server_configs(&self) -> Option<ServerConfigs> {
        match self {
            Self::Cluster(tls) => {
                tls.clone().refresh().await;
                tls.material().server_configs.clone()
            }
            Self::Web(certificate, _) => Some(certificate.server_configs().await),
        }
    }

    async fn handshake(&self, work: impl Future<Output = io::Result<Ready>> + Send + 'static) -> io::Result<Ready> {
        match self {
            Self::Cluster(tls) => tls.handshake(work).await,
            Self::Web(..) => work.await,
        }
    }

    fn now_ms(&self) -> u64 {
        match self {
            Self::Cluster(tls) => (tls.wall_ms)(),
            Self::Web(_, wall_ms) => wall_ms(),
        }
    }
}

/// Its connections have finished their handshake.
pub(super) struct TlsListener {
    ready: mpsc::Receiver<Ready>,
    address: String,
    accepting: JoinHandle<()>,
}

impl TlsListener {
    /// # Errors
    /// The socket has no address.
    pub(super) fn start(inner: Box<dyn Listener>, tls: Served) -> io::Result<Self> {
        let address = inner.address()?;
        let (put, ready) = mpsc::channel(READY_MAX);
        let acceptance = Arc::new(Acceptance {
            tls,
            ready: put,
            silent: Unproven::default(),
            shares: Shares::new(HANDSHAKES_MAX, 0),
            refused: AtomicU64::new(0),
            logged_ms: AtomicU64::new(0),
        });
        Ok(Self { ready, address, accepting: crate::tasks::spawn(acceptance.accept_loop(inner)) })
    }
}

impl Drop for TlsListener {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

impl Listener for TlsListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<Ready>> {
        Box::pin(async move { self.ready.recv().await.ok_or_else(|| io::ErrorKind::BrokenPipe.into()) })
    }

    fn address(&self) -> io::Result<String> {
        Ok(self.address.clone())
    }
}

struct Acceptance {
    tls: Served,
    ready: mpsc::Sender<Ready>,
    /// Connections without a complete first message, which clients send at once.
    silent: Unproven,
    /// Handshakes under way, by address. They cost computing time.
    shares: Shares,
    refused: AtomicU64,
    logged_ms: AtomicU64,
}

/// The first message of a connection.
enum FirstMessage {
    Tls(Box<StartHandshake<PeekedStream<BoxStream>>>),
    Clear(PeekedStream<BoxStream>),
}

impl Acceptance {
    async fn accept_loop(self: Arc<Self>, mut inner: Box<dyn Listener>) {
        let room = Arc::new(Semaphore::new(HANDSHAKES_MAX));
        loop {
            if room.available_permits() == 0 {
                self.silent.displace_one();
            }
            let Ok(permit) = room.clone().acquire_owned().await else { return };
            match inner.accept().await {
                Ok((stream, peer)) => drop(crate::tasks::spawn(self.clone().greet(stream, peer, permit))),
                Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
            }
        }
    }

    async fn greet(self: Arc<Self>, stream: BoxStream, peer: Peer, _permit: OwnedSemaphorePermit) {
        let address = peer.address.clone();
        let greeted = match self.first_message(stream, &address).await {
            Ok(first) => self.answer(first, peer).await,
            Err(why) => Err(why),
        };
        match greeted {
            Ok(ready) => drop(self.ready.send(ready).await),
            Err(why) if has_hung_up(&why) => {
                tracing::debug!(peer = address, "the peer left during the handshake: {why}")
            }
            Err(why) => self.note(&address, &why.to_string()),
        }
    }

    async fn first_message(&self, stream: BoxStream, address: &str) -> io::Result<FirstMessage> {
        let closing = Arc::new(Closing::default());
        let _place = self.silent.enter(source(address), closing.clone(), HANDSHAKES_MAX);
        tokio::select! {
            begun = timeout(HANDSHAKE, begin(stream)) => begun.unwrap_or_else(|_| Err(late())),
            () = closing.wait() => Err(io::Error::other("closed for others, because it sent nothing")),
        }
    }

    async fn answer(self: &Arc<Self>, first: FirstMessage, peer: Peer) -> io::Result<Ready> {
        let start = match first {
            FirstMessage::Clear(stream) => return Ok((Box::new(stream), peer.in_the_clear(self.tls.rules()))),
            FirstMessage::Tls(start) => start,
        };
        let share = self.shares.take(Holder::Address(source(&peer.address)), 1);
        let _share = share.ok_or_else(|| io::Error::other("too many handshakes with this address are under way"))?;
        let acceptance = self.clone();
        let handshake = self.tls.handshake(async move { acceptance.handshake(*start, peer).await });
        timeout(HANDSHAKE, handshake).await.unwrap_or_else(|_| Err(late()))
    }

    async fn handshake(&self, start: StartHandshake<PeekedStream<BoxStream>>, peer: Peer) -> io::Result<Ready> {
        let configs = self.tls.server_configs().await.ok_or_else(|| io::Error::other("no certificate to show"))?;
        let config = configs.for_client(&start.client_hello());
        let mut stream = naming_client(start.into_stream(config)).await?;
        if stream.get_ref().1.alpn_protocol() == Some(WELCOMED) {
            stream.write_u8(WELCOME).await?;
            stream.flush().await?;
        }
        let identity = shown(stream.get_ref().1.peer_certificates())?;
        let key = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).and_then(key_id);
        let certificate = first_of(stream.get_ref().1.peer_certificates());
        let stream: BoxStream = match &self.tls {
            Served::Cluster(tls) => tls.revocable(Box::new(stream), certificate),
            Served::Web(..) => Box::new(stream),
        };
        Ok((stream, peer.over_tls(identity, self.tls.rules()).with_key(key)))
    }

    fn note(&self, peer: &str, why: &str) {
        let refused = self.refused.fetch_add(1, Ordering::Relaxed) + 1;
        let now_ms = self.tls.now_ms();
        if now_ms.abs_diff(self.logged_ms.load(Ordering::Relaxed)) >= LOG_EVERY_MS {
            self.logged_ms.store(now_ms, Ordering::Relaxed);
            tracing::warn!(peer, refused, "a connection was refused: {why}");
        }
    }
}

async fn begin(stream: BoxStream) -> io::Result<FirstMessage> {
    let (first, stream) = PeekedStream::wait(stream).await?;
    match first {
        TLS => Ok(FirstMessage::Tls(Box::new(LazyConfigAcceptor::new(Acceptor::default(), stream).await?))),
        clear if is_http(clear) => Ok(FirstMessage::Clear(stream)),
        _ => Err(io::Error::other("neither TLS nor HTTP")),
    }
}

/// That is no refusal. A command calls several controllers and leaves the slower ones, and a probe of the port sends nothing.
fn has_hung_up(why: &io::Error) -> bool {
    use io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, NotConnected, UnexpectedEof};
    matches!(why.kind(), UnexpectedEof | BrokenPipe | ConnectionReset | ConnectionAborted | NotConnected)
}

fn late() -> io::Error {
    io::Error::other("no TLS handshake in time")
}

/// The identity in a certificate, which the handshake has checked.
fn shown(certificates: Option<&[CertificateDer<'_>]>) -> io::Result<Option<Identity>> {
    let first = certificates.and_then(<[_]>::first);
    first.map(Identity::of).transpose().map_err(io::Error::other)
}
