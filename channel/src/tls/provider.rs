//! The algorithms of all TLS connections.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;

/// Returns the algorithms of ring, which needs only a C compiler (docs/adr/0008).
#[allow(deprecated, reason = "rustls advises against ring only because it has no post-quantum key exchange")]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}
