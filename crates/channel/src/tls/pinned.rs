//! Connections of a host that has no files yet. It trusts one authority, and shows no certificate.

use std::io;
use std::sync::Arc;

use rustls::{ClientConfig, RootCertStore};

use super::material::client_config;
use super::net::handshake;
use crate::network::{BoxFuture, BoxStream, Listener, Net};

/// Connects only to controllers.
pub(crate) struct PinnedNet {
    inner: Arc<dyn Net>,
    config: Arc<ClientConfig>,
}

impl PinnedNet {
    /// `None`: `authority` (DER) is not a certificate.
    pub(crate) fn new(inner: Arc<dyn Net>, authority: Vec<u8>, cluster: &str) -> Option<Self> {
        let mut roots = RootCertStore::empty();
        roots.add(authority.into()).ok()?;
        let config = client_config(None, &Arc::new(roots), &super::crypto_provider(), cluster).ok()?;
        Some(Self { inner, config: Arc::new(config) })
    }
}

impl Net for PinnedNet {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        let (connecting, config) = (self.inner.connect(address), self.config.clone());
        Box::pin(async move { Ok(Box::new(handshake(config, connecting.await?).await?) as BoxStream) })
    }

    fn secure(&self, stream: BoxStream) -> BoxFuture<'static, io::Result<BoxStream>> {
        let config = self.config.clone();
        Box::pin(async move { Ok(Box::new(handshake(config, stream).await?) as BoxStream) })
    }

    fn listen(&self, _address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        Box::pin(async { Err(io::ErrorKind::Unsupported.into()) })
    }
}
