//! TLS towards another cluster of the site, whose authority stands in `clusters.conf`.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use super::error::TlsError;
use super::material::Tls;
use super::parameters::TlsWords;
use crate::peers::identity::{Identity, Role};
use crate::platform::Platform;

/// The certificates of a PEM text, each in Base64 on one line.
pub fn authorities_in(pem: &str) -> Vec<String> {
    CertificateDer::pem_slice_iter(pem.as_bytes()).map_while(Result::ok).map(|der| STANDARD.encode(der)).collect()
}

impl Tls {
    /// For a command. It trusts only these authorities, only for this cluster, and shows no certificate.
    ///
    /// # Errors
    /// One of `authorities` is no certificate.
    ///
    /// Blocks: it is for commands.
    pub fn of_other_cluster(cluster: &str, authorities: &[String], platform: &Platform) -> Result<Arc<Self>, TlsError> {
        let invalid = |why: &str| TlsError::Words(format!("clusters.conf: cluster {cluster}: {why}"));
        let given: Result<Vec<_>, _> = authorities.iter().map(|text| STANDARD.decode(text)).collect();
        let given = given.map_err(|_| invalid("Authority is not in Base64"))?;
        let own = Identity::new(cluster, Role::Client, "command");
        let own = own.ok_or_else(|| invalid("a certificate cannot have this name"))?;
        Self::load(TlsWords::trusting(given), own, &[], platform.wall_ms.clone())
    }
}
