//! The algorithms of all TLS connections.

use std::sync::Arc;

use rustls::NamedGroup;
use rustls::crypto::CryptoProvider;

/// Returns the algorithms of ring, which needs only a C compiler (docs/adr/0008).
#[allow(deprecated, reason = "rustls advises against ring only because it has no post-quantum key exchange")]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// The algorithms with which one of Muster's programs calls another. Their keys are exchanged by X25519 alone: a server of rustls
/// chooses P-384 whenever it is offered, and ring has no fast code for that curve.
pub(super) fn between_members(provider: &CryptoProvider) -> Arc<CryptoProvider> {
    let mut provider = provider.clone();
    provider.kx_groups.retain(|group| group.name() == NamedGroup::X25519);
    Arc::new(provider)
}
