//! Certificates and key of this process. Changed files are read again at the next handshake, without a restart.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use muster_proto::durable::Trust;
use rustls::client::Resumption;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::{NoServerSessionStorage, ParsedCertificate, WebPkiClientVerifier};
use rustls::version::TLS13;
use rustls::{CertificateError, ClientConfig, Error, RootCertStore, ServerConfig};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::client_verifier::ClientVerifier;
use super::error::TlsError;
use super::files::{FileError, Reloads, Secrecy, Stamp, read_guarded};
use super::parameters::{Migration, TlsWords};
use super::provider::{ServerConfigs, with_fast_curve};
use super::server_verifier::ServerVerifier;
use super::trust_file::trust_in;
use super::validity::ends_at_s;
use crate::outside::{Lane, Thing};
use crate::peers::identity::{ExpectedPeer, Identity, Role};
use crate::peers::peer::Rules;
use crate::platform::WallClock;

/// Certificates in one file, which has a chain or the authorities of a site.
const CERTIFICATES_MAX: usize = 64;
/// HTTP/2 after one byte, by which the client learns that its certificate was accepted.
pub(super) const WELCOMED: &[u8] = b"muster";
/// Plain HTTP/2, for other programs than Muster's.
pub(super) const HTTP2: &[u8] = b"h2";
pub(super) const HTTP1: &[u8] = b"http/1.1";
/// A handshake waits so long for a look at the files. Then it uses the certificates that were read before.
pub(super) const REFRESH_MAX: Duration = Duration::from_millis(250);
/// For so long after its start, a command does not look at the files again.
const JUST_READ: Duration = Duration::from_secs(1);

static FILES: Lane = Lane::new("TLSParameters", 4);

/// The certificates that this process shows and trusts.
pub struct Tls {
    words: TlsWords,
    pub(super) own: Identity,
    owners: Vec<u32>,
    pub(super) wall_ms: WallClock,
    pub(super) material: watch::Sender<Arc<Material>>,
    /// Whether the cluster has newer files, or a peer has refused this certificate, since the files were read.
    pub(super) is_outdated: watch::Sender<bool>,
    /// Only [`Tls::reload`] holds this lock.
    reloads: Mutex<Reloads<3>>,
    handshakes: OnceLock<Handle>,
    first_read: Instant,
}

/// Everything that was read from the files at one time.
pub(super) struct Material {
    provider: Arc<CryptoProvider>,
    roots: Arc<RootCertStore>,
    pub(super) trust: Arc<Trust>,
    cluster: String,
    client_config: ClientConfig,
    /// `None` in a command without a certificate.
    pub(super) server_configs: Option<ServerConfigs>,
    /// Path of each file, and when its first certificate expires.
    pub(super) ends: Vec<(PathBuf, u64)>,
}

impl Tls {
    /// Reads the files. `own` is the identity of this process. Clients may have no certificate, daemons need one. Files have to belong to
    /// root or one of `owners`.
    ///
    /// # Errors
    /// A file cannot be used. An expired certificate is no error, because it can be renewed while this process runs.
    ///
    /// Blocks: it reads the files.
    pub fn load(words: TlsWords, own: Identity, owners: &[u32], wall_ms: WallClock) -> Result<Arc<Self>, TlsError> {
        let mut owners = owners.to_vec();
        owners.push(0);
        let stamps = stamps(&files(&words, &own));
        let material = Arc::new(read(&words, &own, &owners)?);
        Ok(Arc::new(Self {
            words,
            own,
            owners,
            wall_ms,
            material: watch::Sender::new(material),
            is_outdated: watch::Sender::new(false),
            reloads: Mutex::new(Reloads::new(stamps)),
            handshakes: OnceLock::new(),
            first_read: Instant::now(),
        }))
    }

    /// The certificates as they were last read.
    pub(super) fn material(&self) -> Arc<Material> {
        self.material.borrow().clone()
    }

    /// Whether this is a command that has read the files a moment ago.
    fn is_just_read(&self) -> bool {
        self.own.role == Role::Client && self.first_read.elapsed() < JUST_READ
    }

    /// Reads the files again if they have changed, unless their file system hangs.
    pub async fn refresh(self: Arc<Self>) {
        if self.is_just_read() {
            return;
        }
        let target = self.target();
        // The lane reports a hang, and the older certificates stay in use.
        let _ = FILES.call(target, REFRESH_MAX, move || self.reload()).await;
    }

    /// Reads the files again if they have changed. If they cannot be used, the older certificates stay.
    ///
    /// Blocks: it reads the files.
    pub(crate) fn reload(&self) {
        let mut reloads = self.reloads.lock().expect("no holder of this lock panics");
        let now = stamps(&files(&self.words, &self.own));
        match reloads.load_if_changed(now, || read(&self.words, &self.own, &self.owners)) {
            Some(Ok(material)) => {
                tracing::info!(of = %self.own, "certificates were read again");
                self.material.send_replace(Arc::new(material));
                self.is_outdated.send_replace(false);
            }
            Some(Err(why)) => tracing::warn!("new certificates are not used, the older ones are: {why}"),
            None => {}
        }
    }

    /// Resolves when there is a sign that this host has to renew its files. Each sign is reported once.
    pub async fn until_outdated(&self) {
        // The sender lives in `self`, so this cannot fail.
        let _ = self.is_outdated.subscribe().wait_for(|is_outdated| *is_outdated).await;
        self.is_outdated.send_replace(false);
    }

    /// The files for the daemon's trials. They are tried together, because they have to fit each other.
    pub fn thing(self: &Arc<Self>) -> Thing {
        let tls = self.clone();
        Thing::new("TLSParameters", self.target(), move || {
            // May wait: a trial runs in a lane.
            read(&tls.words, &tls.own, &tls.owners).map(drop).map_err(|why| why.to_string())
        })
    }

    /// How the files are named when they hang. It is not known which of them does.
    fn target(&self) -> String {
        let paths = files(&self.words, &self.own).into_iter().flatten();
        let paths: Vec<String> = paths.map(|path| path.display().to_string()).collect();
        paths.join(" or ")
    }

    /// Sets the runtime for handshakes. Each takes a millisecond of computing, which would delay other work of a runtime such as Raft's. Has an
    /// effect once, at start. Without it, the caller's runtime does the work.
    pub fn handshakes_on(&self, runtime: Handle) {
        // A second call would be a harmless mistake.
        let _ = self.handshakes.set(runtime);
    }

    /// Runs a handshake on the runtime for them. It is cancelled with this call.
    pub(super) async fn handshake<T: Send + 'static>(
        &self,
        work: impl Future<Output = io::Result<T>> + Send + 'static,
    ) -> io::Result<T> {
        let Some(runtime) = self.handshakes.get() else { return work.await };
        let mut one = JoinSet::new();
        one.spawn_on(work, runtime);
        let done = one.join_next().await.map(|done| done.map_err(io::Error::other).flatten());
        done.unwrap_or_else(|| Err(io::ErrorKind::BrokenPipe.into()))
    }

    /// When the first certificate of this process or of its authorities expires, seconds since the epoch.
    pub fn ends_s(&self) -> Option<u64> {
        self.material().ends.iter().map(|(_, end)| *end).min()
    }

    /// Reports this process's own certificate if it has expired, because peers then reject it. Expired CAs are not
    /// reported: the file may already have a successor.
    pub fn own_problem(&self) -> Option<String> {
        let now_s = (self.wall_ms)() / 1000;
        let (own, _) = self.words.pair(self.own.role, &self.own.name)?;
        let material = self.material();
        let ended = material.ends.iter().find(|(path, end)| *path == own && *end <= now_s);
        ended.map(|(path, _)| format!("the certificate {} has expired ({})", path.display(), self.renew_command()))
    }

    /// What an operator runs to renew these certificates.
    pub(super) fn renew_command(&self) -> &'static str {
        if self.words.home.is_some() { "muster renew" } else { "muster pki renew" }
    }

    /// The name of this process in its certificate.
    pub(crate) fn name(&self) -> &str {
        &self.own.name
    }

    /// The folder of the certificates, if the cluster's own authority has made them.
    pub fn home(&self) -> Option<&crate::home::Home> {
        self.words.home.as_ref()
    }

    /// The site's requirements for peers.
    pub(super) fn rules(&self) -> Rules {
        self.words.rules()
    }

    /// Whether this process connects with TLS.
    pub(super) fn dials(&self) -> bool {
        self.words.migration != Migration::Accept
    }
}

impl Material {
    /// The settings for a connection to `wanted`.
    pub(super) fn dial(&self, wanted: ExpectedPeer) -> Arc<ClientConfig> {
        let check = ServerVerifier {
            roots: self.roots.clone(),
            trust: self.trust.clone(),
            provider: self.provider.clone(),
            cluster: self.cluster.clone(),
            wanted,
        };
        let mut config = self.client_config.clone();
        config.dangerous().set_certificate_verifier(Arc::new(check));
        Arc::new(config)
    }
}

fn files(words: &TlsWords, own: &Identity) -> [Option<PathBuf>; 3] {
    let (cert, key) = words.pair(own.role, &own.name).unzip();
    [words.given.is_none().then(|| words.ca.clone()), cert, key]
}

/// Blocks: it looks at the files.
fn stamps(files: &[Option<PathBuf>; 3]) -> [Stamp; 3] {
    files.each_ref().map(|file| file.as_deref().map(Stamp::now).unwrap_or_default())
}

/// Certificate chain and key, with the path of the chain.
pub(super) struct Pair {
    path: PathBuf,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

/// Blocks: it reads the files.
fn read(words: &TlsWords, own: &Identity, owners: &[u32]) -> Result<Material, TlsError> {
    let provider = super::crypto_provider();
    let (authorities, trust) = match &words.given {
        Some(given) => (given.iter().cloned().map(CertificateDer::from).collect(), Arc::default()),
        None => {
            let bytes = read_guarded(&words.ca, Secrecy::Public, owners)?;
            (certificates_in(&bytes, &words.ca)?, Arc::new(trust_in(&bytes, &words.ca)?))
        }
    };
    let mut roots = RootCertStore::empty();
    for authority in &authorities {
        roots.add(authority.clone()).map_err(|why| TlsError::content(&words.ca, why))?;
    }
    let roots = Arc::new(roots);
    let pair = read_pair(words, own, owners)?;
    let mut ends = vec![(words.ca.clone(), authorities.iter().filter_map(|der| ends_at_s(der)).min())];
    if let Some(pair) = &pair {
        check_own(pair, own, &roots, &provider)?;
        ends.push((pair.path.clone(), pair.chain.iter().filter_map(|der| ends_at_s(der)).min()));
    }
    let configs_of = |pair| ServerConfigs::new(&provider, |it| server_config(pair, &roots, &trust, it, &own.cluster));
    let server_configs = pair.as_ref().map(configs_of).transpose()?;
    let client_config = client_config(pair, &roots, &provider, &own.cluster)?;
    let ends = ends.into_iter().filter_map(|(path, end)| end.map(|end| (path, end))).collect();
    Ok(Material { provider, roots, trust, cluster: own.cluster.clone(), client_config, server_configs, ends })
}

/// Blocks: it reads the file.
pub(super) fn certificates(path: &Path, owners: &[u32]) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    certificates_in(&read_guarded(path, Secrecy::Public, owners)?, path)
}

/// Errors name `path`.
pub(super) fn certificates_in(bytes: &[u8], path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(bytes).take(CERTIFICATES_MAX).collect();
    let found = found.map_err(|why| TlsError::content(path, why))?;
    if found.is_empty() { Err(TlsError::content(path, "no certificate (PEM) inside")) } else { Ok(found) }
}

/// Blocks: it reads the files.
fn read_pair(words: &TlsWords, own: &Identity, owners: &[u32]) -> Result<Option<Pair>, TlsError> {
    let Some((cert, key)) = words.pair(own.role, &own.name) else { return Ok(None) };
    let chain = match certificates(&cert, owners) {
        Err(TlsError::File(FileError::Io { why, .. }))
            if own.role == Role::Client && why.kind() == std::io::ErrorKind::NotFound =>
        {
            return Ok(None);
        }
        other => other?,
    };
    let bytes = read_guarded(&key, Secrecy::Secret, owners)?;
    let secret = PrivateKeyDer::from_pem_slice(&bytes).map_err(|why| TlsError::content(&key, why))?;
    Ok(Some(Pair { path: cert, chain, key: secret }))
}

/// Checks that the certificate names this process, and that peers with the same authorities will accept it.
fn check_own(
    pair: &Pair,
    own: &Identity,
    roots: &RootCertStore,
    provider: &Arc<CryptoProvider>,
) -> Result<(), TlsError> {
    let wrong = |why: String| TlsError::content(&pair.path, why);
    let shown = Identity::of(&pair.chain[0]).map_err(wrong)?;
    if shown != *own {
        return Err(wrong(format!("it names {shown}, but this is {own}")));
    }
    let parsed = ParsedCertificate::try_from(&pair.chain[0]).map_err(|why| wrong(why.to_string()))?;
    let algorithms = provider.signature_verification_algorithms.all;
    let now = UnixTime::now();
    match rustls::client::verify_server_cert_signed_by_trust_anchor(&parsed, roots, &pair.chain[1..], now, algorithms) {
        Ok(()) => Ok(()),
        Err(Error::InvalidCertificate(why)) if is_about_time(&why) => Ok(()),
        Err(why) => Err(wrong(format!("no authority in ca_cert_file has signed it: {why}"))),
    }
}

fn is_about_time(why: &CertificateError) -> bool {
    use CertificateError::{Expired, ExpiredContext, NotValidYet, NotValidYetContext};
    matches!(why, Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. })
}

fn server_config(
    pair: &Pair,
    roots: &Arc<RootCertStore>,
    trust: &Arc<Trust>,
    provider: &Arc<CryptoProvider>,
    cluster: &str,
) -> Result<ServerConfig, TlsError> {
    let wrong = |why: &dyn ToString| TlsError::content(&pair.path, why.to_string());
    let chain = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone());
    let chain = chain.allow_unauthenticated().build().map_err(|why| wrong(&why))?;
    let check = ClientVerifier { chain, trust: trust.clone(), cluster: cluster.to_owned() };
    let builder = ServerConfig::builder_with_provider(provider.clone()).with_protocol_versions(&[&TLS13]);
    let builder = builder.map_err(|why| wrong(&why))?.with_client_cert_verifier(Arc::new(check));
    let config = builder.with_single_cert(pair.chain.clone(), pair.key.clone_key());
    let mut config = config.map_err(|why| wrong(&format!("with its key: {why}")))?;
    config.alpn_protocols = [WELCOMED, HTTP2, HTTP1].map(<[u8]>::to_vec).into();
    // No session resumption: a resumed session would outlive its certificate.
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(config)
}

pub(super) fn client_config(
    pair: Option<Pair>,
    roots: &Arc<RootCertStore>,
    provider: &Arc<CryptoProvider>,
    cluster: &str,
) -> Result<ClientConfig, TlsError> {
    let check = ServerVerifier {
        roots: roots.clone(),
        trust: Arc::default(),
        provider: provider.clone(),
        cluster: cluster.to_owned(),
        wanted: ExpectedPeer::any_replica(),
    };
    let builder = ClientConfig::builder_with_provider(with_fast_curve(provider)).with_protocol_versions(&[&TLS13]);
    let builder = builder.map_err(|why| TlsError::Words(why.to_string()))?;
    let builder = builder.dangerous().with_custom_certificate_verifier(Arc::new(check));
    let mut config = match pair {
        None => builder.with_no_client_auth(),
        Some(Pair { path, chain, key }) => builder
            .with_client_auth_cert(chain, key)
            .map_err(|why| TlsError::content(&path, format!("with its key: {why}")))?,
    };
    config.alpn_protocols = vec![WELCOMED.to_vec()];
    config.resumption = Resumption::disabled();
    config.enable_sni = false;
    Ok(config)
}
