//! A site's own certificate for browsers and other HTTP clients. It is read again when its files change.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::error::TlsError;
use super::files::{Secrecy, Stamp, read_guarded};
use super::material::{HTTP1, HTTP2};

/// A chain of certificates with its key.
pub struct WebCertificate {
    files: [PathBuf; 2],
    /// The files as they were last seen, and the last pair that was valid.
    loaded: Mutex<([Stamp; 2], Arc<ServerConfig>)>,
}

impl WebCertificate {
    /// # Errors
    /// A file cannot be read, is not safe, or does not belong to the other.
    pub fn read(cert: &Path, key: &Path) -> Result<Self, TlsError> {
        let files = [cert, key].map(Path::to_owned);
        let (targets, stamps) = resolve(&files);
        Ok(Self { loaded: Mutex::new((stamps, load(&targets)?)), files })
    }

    /// While the files are being replaced, the old pair stays in use.
    pub(super) fn server_config(&self) -> Arc<ServerConfig> {
        let (targets, stamps) = resolve(&self.files);
        let mut loaded = self.loaded.lock().unwrap_or_else(PoisonError::into_inner);
        if std::mem::replace(&mut loaded.0, stamps) != stamps {
            match load(&targets) {
                Ok(config) => loaded.1 = config,
                Err(why) => tracing::warn!("the REST API keeps its old certificate: {why}"),
            }
        }
        loaded.1.clone()
    }
}

/// Follows symbolic links, because tools that renew certificates use them.
fn resolve(files: &[PathBuf; 2]) -> ([PathBuf; 2], [Stamp; 2]) {
    let targets = files.clone().map(|path| path.canonicalize().unwrap_or(path));
    let stamps = targets.each_ref().map(|path| Stamp::now(path));
    (targets, stamps)
}

fn load([cert, key]: &[PathBuf; 2]) -> Result<Arc<ServerConfig>, TlsError> {
    let owners = [0, rustix::process::geteuid().as_raw()];
    let (chain, secret) = (read_guarded(cert, Secrecy::Public, &owners)?, read_guarded(key, Secrecy::Secret, &owners)?);
    let chain = CertificateDer::pem_slice_iter(without_mark(&chain)).collect::<Result<_, _>>();
    let chain = chain.map_err(|why| TlsError::content(cert, why))?;
    let secret = PrivateKeyDer::from_pem_slice(without_mark(&secret)).map_err(|why| TlsError::content(key, why))?;
    let mut config = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, secret))
        .map_err(|why| TlsError::content(cert, format!("with its key: {why}")))?;
    config.alpn_protocols = [HTTP2, HTTP1].map(<[u8]>::to_vec).into();
    Ok(Arc::new(config))
}

/// Some editors begin a file with a byte order mark.
fn without_mark(text: &[u8]) -> &[u8] {
    text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text)
}
