//! Checks a client's certificate, if it has one: signed by our authority, valid now, and naming a member of this cluster.

use std::cell::Cell;
use std::io;
use std::sync::Arc;

use muster_proto::durable::Trust;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, OtherError, SignatureScheme};

use crate::peers::identity::{Identity, key_id};

tokio::task_local! {
    /// Whom the certificate of the current handshake names. Nothing has proven that yet.
    static CLAIMED: Cell<Option<Identity>>;
}

/// If the handshake fails, the error names the client by its certificate. The alert to the client stays that of rustls.
pub(super) async fn naming_client<T>(handshake: impl Future<Output = io::Result<T>>) -> io::Result<T> {
    let named = |why: io::Error| match CLAIMED.with(Cell::take) {
        Some(claimed) => io::Error::new(why.kind(), format!("{claimed}: {why}")),
        None => why,
    };
    CLAIMED.scope(Cell::new(None), async { handshake.await.map_err(named) }).await
}

/// A certificate is optional here, because one port serves peers with different requirements.
#[derive(Debug)]
pub(super) struct ClientVerifier {
    pub(super) chain: Arc<dyn ClientCertVerifier>,
    pub(super) trust: Arc<Trust>,
    pub(super) cluster: String,
}

pub(super) fn check_not_revoked(certificate: &CertificateDer<'_>, trust: &Trust) -> Result<(), Error> {
    if key_id(certificate).is_some_and(|key| trust.has_revoked(&key)) {
        return Err(CertificateError::Revoked.into());
    }
    Ok(())
}

/// Refuses a certificate of another cluster, and one that `check` refuses.
pub(super) fn check_identity(
    certificate: &CertificateDer<'_>,
    cluster: &str,
    check: impl FnOnce(&Identity) -> Result<(), String>,
) -> Result<(), Error> {
    let checked = Identity::of(certificate).and_then(|shown| match shown.cluster == cluster {
        true => check(&shown),
        false => Err(format!("the certificate is of {shown}, and this cluster is {cluster}")),
    });
    checked.map_err(|why| Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(Text(why))))))
}

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Text(String);

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.chain.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let _ = CLAIMED.try_with(|claimed| claimed.set(Identity::of(certificate).ok()));
        let verified = self.chain.verify_client_cert(certificate, intermediates, now)?;
        check_not_revoked(certificate, &self.trust)?;
        check_identity(certificate, &self.cluster, |_| Ok(()))?;
        Ok(verified)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<rustls::client::danger::HandshakeSignatureValid, Error> {
        self.chain.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<rustls::client::danger::HandshakeSignatureValid, Error> {
        self.chain.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chain.supported_verify_schemes()
    }
}
