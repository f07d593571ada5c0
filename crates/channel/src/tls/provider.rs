//! The algorithms of all TLS connections.
//!
//! A server of rustls chooses P-384 whenever both sides have it, and ring has no fast code for that curve. So Muster leaves it
//! only X25519 wherever the client has that.

use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::server::ClientHello;
use rustls::{NamedGroup, ServerConfig};

use super::error::TlsError;

/// Returns the algorithms of ring, which needs only a C compiler (docs/internals/security.md#tls).
#[allow(deprecated, reason = "rustls advises against ring only because it has no post-quantum key exchange")]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// The same algorithms, with X25519 as the only key exchange.
pub(super) fn with_fast_curve(provider: &CryptoProvider) -> Arc<CryptoProvider> {
    let mut provider = provider.clone();
    provider.kx_groups.retain(|group| group.name() == NamedGroup::X25519);
    Arc::new(provider)
}

/// The settings of one server, for clients with X25519 and for all others.
#[derive(Clone)]
pub(super) struct ServerConfigs {
    fast_curve: Arc<ServerConfig>,
    all_curves: Arc<ServerConfig>,
}

impl ServerConfigs {
    pub(super) fn new(
        provider: &Arc<CryptoProvider>,
        build: impl Fn(&Arc<CryptoProvider>) -> Result<ServerConfig, TlsError>,
    ) -> Result<Self, TlsError> {
        Ok(Self { fast_curve: Arc::new(build(&with_fast_curve(provider))?), all_curves: Arc::new(build(provider)?) })
    }

    pub(super) fn for_client(self, hello: &ClientHello<'_>) -> Arc<ServerConfig> {
        let has_fast_curve = hello.named_groups().is_some_and(|groups| groups.contains(&NamedGroup::X25519));
        if has_fast_curve { self.fast_curve } else { self.all_curves }
    }
}
