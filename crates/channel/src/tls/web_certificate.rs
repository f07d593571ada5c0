//! A site's own certificate for browsers and other HTTP clients. It is read again when its files change.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use muster_dialect::text::decode_unchecked;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::error::TlsError;
use super::files::{Reloads, Secrecy, Stamp, read_guarded};
use super::material::{HTTP1, HTTP2, REFRESH_MAX};
use super::provider::ServerConfigs;
use crate::outside::{HANGS_AFTER, Lane, Thing};

static FILES: Lane = Lane::new("the certificate of the REST API", 1);

/// A chain of certificates with its key.
pub struct WebCertificate {
    files: [PathBuf; 2],
    reloads: Mutex<Reloads<2>>,
    /// The last pair that was valid.
    config: Mutex<ServerConfigs>,
}

impl WebCertificate {
    /// # Errors
    /// A file cannot be read, is not safe, or does not belong to the other. Or its file system hangs.
    pub async fn read(cert: &Path, key: &Path) -> Result<Self, String> {
        let files = [cert, key].map(Path::to_owned);
        let read = FILES.call(cert.display().to_string(), HANGS_AFTER, move || {
            let (targets, stamps) = resolve(&files);
            let config = load(&targets).map_err(|why| why.to_string())?;
            Ok(Self { reloads: Mutex::new(Reloads::new(stamps)), config: Mutex::new(config), files })
        });
        read.await.map_err(|why| why.to_string())?
    }

    /// The two files for the daemon's trials. They are tried together, because they have to fit each other.
    pub fn thing(cert: &Path, key: &Path) -> Thing {
        let mut target = cert.display().to_string();
        if key != cert {
            target += &format!(" or {}", key.display());
        }
        let files = [cert, key].map(Path::to_owned);
        Thing::new("muster_rest_cert", target, move || {
            // May wait: a trial runs in a lane.
            load(&resolve(&files).0).map(drop).map_err(|why| why.to_string())
        })
    }

    /// While the files are being replaced, or their file system hangs, the old pair stays in use.
    pub(super) async fn server_configs(self: &Arc<Self>) -> ServerConfigs {
        let certificate = self.clone();
        let _ = FILES.call(self.files[0].display().to_string(), REFRESH_MAX, move || certificate.reload()).await;
        self.config.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Blocks: it reads the files.
    fn reload(&self) {
        let (targets, stamps) = resolve(&self.files);
        let mut reloads = self.reloads.lock().unwrap_or_else(PoisonError::into_inner);
        match reloads.load_if_changed(stamps, || load(&targets)) {
            Some(Ok(config)) => *self.config.lock().unwrap_or_else(PoisonError::into_inner) = config,
            Some(Err(why)) => tracing::warn!("the REST API keeps its old certificate: {why}"),
            None => {}
        }
    }
}

/// Follows symbolic links, because tools that renew certificates use them.
///
/// Blocks: it looks at the files.
fn resolve(files: &[PathBuf; 2]) -> ([PathBuf; 2], [Stamp; 2]) {
    let targets = files.clone().map(|path| path.canonicalize().unwrap_or(path));
    let stamps = targets.each_ref().map(|path| Stamp::now(path));
    (targets, stamps)
}

/// Blocks: it reads the files.
fn load([cert, key]: &[PathBuf; 2]) -> Result<ServerConfigs, TlsError> {
    let owners = [0, rustix::process::geteuid().as_raw()];
    let (chain, secret) = (read_guarded(cert, Secrecy::Public, &owners)?, read_guarded(key, Secrecy::Secret, &owners)?);
    // The reader of PEM skips what stands between its blocks, and takes only Base64 within them.
    let (chain, secret) = (decode_unchecked(&chain), decode_unchecked(&secret));
    let chain = CertificateDer::pem_slice_iter(chain.as_bytes()).collect::<Result<Vec<_>, _>>();
    let chain = chain.map_err(|why| TlsError::content(cert, why))?;
    let secret = PrivateKeyDer::from_pem_slice(secret.as_bytes()).map_err(|why| TlsError::content(key, why))?;
    ServerConfigs::new(&super::crypto_provider(), |provider| {
        let mut config = ServerConfig::builder_with_provider(provider.clone())
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain.clone(), secret.clone_key()))
            .map_err(|why| TlsError::content(cert, format!("with its key: {why}")))?;
        config.alpn_protocols = [HTTP2, HTTP1].map(<[u8]>::to_vec).into();
        Ok(config)
    })
}
