//! Ends an open connection when the certificate of its peer is no longer accepted.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use muster_proto::durable::Trust;
use rustls::pki_types::CertificateDer;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::certificate::Certificate;
use super::material::Tls;
use crate::network::{BoxFuture, BoxStream};
use crate::peers::identity::Role;

/// The certificate that the peer of a connection has shown, if any.
pub(super) fn first_of(chain: Option<&[CertificateDer<'_>]>) -> Option<Certificate> {
    Certificate::of(chain?.first()?)
}

impl Tls {
    /// `stream`, which fails as soon as this process has read files that end it.
    pub(super) fn revocable(&self, stream: BoxStream, peer: Option<Certificate>) -> BoxStream {
        let Some(peer) = peer else { return stream };
        let own = self.own.role;
        let mut material = self.material.subscribe();
        let revocation = async move {
            if material.wait_for(|material| must_end(&material.trust, own, &peer)).await.is_err() {
                // The files are not read again, and the connection may outlive its `Tls`.
                std::future::pending::<()>().await;
            }
        };
        Box::new(RevocableStream { stream, revocation: Some(Box::pin(revocation)) })
    }
}

/// A former authority ends only the connections between a controller and another daemon, which are opened again at once.
/// Those of commands, and those between nodes, may carry the input and output of a step.
fn must_end(trust: &Trust, own: Role, peer: &Certificate) -> bool {
    if trust.has_revoked(&peer.key) {
        return true;
    }
    let roles = [own, peer.identity.as_ref().map_or(Role::Client, |identity| identity.role)];
    if !roles.contains(&Role::Replica) || roles.contains(&Role::Client) {
        return false;
    }
    trust.former_authorities.iter().filter_map(|der| Certificate::of(der)).any(|former| peer.has_issuer_of(&former))
}

/// Only reads fail. HTTP/2 always waits for the next frame, and closes the connection after an error.
struct RevocableStream {
    stream: BoxStream,
    /// `None`: it has happened.
    revocation: Option<BoxFuture<'static, ()>>,
}

impl AsyncRead for RevocableStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if let Some(revocation) = &mut self.revocation
            && revocation.as_mut().poll(cx).is_pending()
        {
            return Pin::new(&mut self.stream).poll_read(cx, buffer);
        }
        self.revocation = None;
        Poll::Ready(Err(io::Error::new(
            io::ErrorKind::ConnectionAborted,
            "the peer's certificate is no longer accepted",
        )))
    }
}

impl AsyncWrite for RevocableStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
