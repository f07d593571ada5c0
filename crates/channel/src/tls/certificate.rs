//! Reads a certificate, for the programs that renew certificates.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use webpki::EndEntityCert;

use super::error::TlsError;
use super::material::certificates;
use super::validity::{begins_at_s, ends_at_s};
use crate::peers::identity::{Identity, KeyId, key_id};

/// The bytes that fill one line of PEM.
const PEM_LINE_BYTES: usize = 48;

/// One certificate.
#[derive(Clone, Debug)]
pub struct Certificate {
    /// Whom it names. `None` for an authority.
    pub identity: Option<Identity>,
    /// Its public key.
    pub key: KeyId,
    /// When it becomes valid, seconds since the epoch.
    pub begins_s: u64,
    /// When it expires, seconds since the epoch.
    pub ends_s: u64,
    /// In DER form.
    pub der: Vec<u8>,
    issuer: Vec<u8>,
}

impl Certificate {
    /// Reads the first one of a file, with the same checks as a daemon.
    ///
    /// # Errors
    /// The file cannot be used.
    pub fn read(path: &Path, owners: &[u32]) -> Result<Self, TlsError> {
        let first = certificates(path, owners)?.swap_remove(0);
        Self::of(&first).ok_or_else(|| TlsError::content(path, "cannot read its key, or when it expires"))
    }

    /// The first certificate of a text. `None`: there is none.
    pub fn parse(pem: &str) -> Option<Self> {
        Self::of(&CertificateDer::from_pem_slice(pem.as_bytes()).ok()?)
    }

    /// The certificate of a text that has this key.
    pub fn find(pem: &str, key: KeyId) -> Option<Self> {
        let all = CertificateDer::pem_slice_iter(pem.as_bytes()).map_while(Result::ok);
        all.filter_map(|der| Self::of(&der)).find(|certificate| certificate.key == key)
    }

    /// `None`: these bytes are no certificate in DER form.
    pub fn of(der: &[u8]) -> Option<Self> {
        let der = CertificateDer::from(der);
        let parsed = EndEntityCert::try_from(&der).ok()?;
        Some(Self {
            identity: Identity::of(&der).ok(),
            key: key_id(&der)?,
            begins_s: begins_at_s(&der).unwrap_or(0),
            ends_s: ends_at_s(&der)?,
            der: der.to_vec(),
            issuer: parsed.issuer().to_vec(),
        })
    }

    /// Whether it is not valid at `now_s`, or expires within `days`.
    pub fn is_due(&self, now_s: u64, days: u64) -> bool {
        now_s < self.begins_s || self.ends_s < now_s + days * super::DAY_S
    }

    /// Whether both name the same issuer. The issuer of a CA's own certificate is that CA. No signature is checked.
    pub fn has_issuer_of(&self, other: &Self) -> bool {
        self.issuer == other.issuer
    }

    /// As a file has it.
    pub fn pem(&self) -> String {
        let lines: Vec<String> = self.der.chunks(PEM_LINE_BYTES).map(|line| STANDARD.encode(line)).collect();
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
    }
}
