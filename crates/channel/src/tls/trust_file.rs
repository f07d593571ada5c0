//! `ca_cert.pem`: the trusted authorities, and before them one line with the cluster's [`Trust`] if that was ever changed.
//!
//! Both are in one file, so that they change together. Other programs skip the line, as all text between PEM blocks.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use muster_proto::durable::Trust;
use prost::Message;

use super::certificate::Certificate;
use super::error::TlsError;
use super::files::{Secrecy, read_guarded};
use super::material::certificates_in;
use crate::peers::identity::KeyId;

const TRUST_LINE: &str = "Muster-Trust: ";

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct TrustFile {
    /// The first one signs.
    pub authorities: Vec<Certificate>,
    /// Empty if the file has no such line.
    pub trust: Trust,
}

impl TrustFile {
    /// Reads it with the same checks as a daemon.
    ///
    /// # Errors
    /// The file cannot be used.
    ///
    /// Blocks: it reads the file.
    pub fn read(path: &Path, owners: &[u32]) -> Result<Self, TlsError> {
        let bytes = read_guarded(path, Secrecy::Public, owners)?;
        let authorities = certificates_in(&bytes, path)?.iter().filter_map(|der| Certificate::of(der)).collect();
        Ok(Self { authorities, trust: trust_in(&bytes, path)? })
    }

    /// This file as `trust` changes it. A certificate of this file stays for the same key, because it may have been renewed.
    #[must_use]
    pub fn following(&self, trust: &Trust) -> Self {
        let mut authorities = Vec::new();
        for named in trust.authorities.iter().filter_map(|der| Certificate::of(der)) {
            authorities.push(self.authority(named.key).cloned().unwrap_or(named));
        }
        if authorities.is_empty() {
            authorities.clone_from(&self.authorities);
        }
        Self { authorities, trust: trust.clone() }
    }

    /// The certificate of the trusted authority with this key.
    pub fn authority(&self, key: KeyId) -> Option<&Certificate> {
        self.authorities.iter().find(|authority| authority.key == key)
    }

    /// The key of the authority that signs.
    pub fn signer(&self) -> Option<KeyId> {
        self.authorities.first().map(|authority| authority.key)
    }

    /// The trusted and the former authorities as PEM. A host or a token may know the cluster by any of them.
    pub fn lineage(&self) -> String {
        let former = self.trust.former_authorities.iter().filter_map(|der| Certificate::of(der));
        self.authorities.iter().cloned().chain(former).map(|authority| authority.pem()).collect()
    }

    /// The content of the file.
    pub fn text(&self) -> String {
        let authorities: String = self.authorities.iter().map(Certificate::pem).collect();
        if self.trust.version == 0 {
            return authorities;
        }
        format!("{TRUST_LINE}{}\n{authorities}", STANDARD.encode(self.trust.encode_to_vec()))
    }
}

/// Errors name `path`.
pub(super) fn trust_in(file: &[u8], path: &Path) -> Result<Trust, TlsError> {
    let text = muster_dialect::text::decode_unchecked(file);
    let Some(line) = text.lines().find_map(|line| line.strip_prefix(TRUST_LINE)) else { return Ok(Trust::default()) };
    let trust = STANDARD.decode(line).ok().and_then(|bytes| Trust::decode(&bytes[..]).ok());
    trust.ok_or_else(|| TlsError::content(path, "its line Muster-Trust is damaged: copy the file from another host"))
}
