//! The authority of a cluster, and the keys of its members. `muster pki` and the controllers sign with it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256, PublicKeyData, SanType, SignatureAlgorithm, date_time_ymd,
};
use sha2::{Digest, Sha256};
use thiserror::Error;

use super::certificate::Certificate;
use super::error::TlsError;
use super::files::{Secrecy, read_guarded};
use crate::peers::identity::{Identity, KeyId, Role};

/// Seconds of a day.
pub const DAY_S: u64 = 86_400;
/// How long an authority's certificate is valid, days.
pub const AUTHORITY_DAYS: u64 = 3650;
/// How long a member's certificate is valid, days.
pub const MEMBER_DAYS: u64 = 365;
/// Certificates begin a little early: clocks differ.
const EARLY_S: u64 = 3600;
/// An uncompressed point of P-256 has this length and this first byte.
const POINT: (usize, u8) = (65, 4);

/// Why no certificate was made.
#[derive(Debug, Error)]
pub enum IssueError {
    /// A file cannot be used.
    #[error(transparent)]
    File(#[from] TlsError),
    /// The authority's certificate and key do not belong together.
    #[error(
        "{0} was not made by muster pki with this key: a site's own authority issues certificates itself, each with an \
         URI muster://CLUSTER/ROLE/NAME"
    )]
    Foreign(PathBuf),
    /// The library failed.
    #[error("cannot make a certificate: {0}")]
    Make(#[from] rcgen::Error),
}

/// A private key.
pub struct Key(KeyPair);

impl Key {
    /// A new one, on P-256.
    ///
    /// # Errors
    /// The kernel gives no random bytes.
    pub fn generate() -> Result<Self, IssueError> {
        Ok(Self(KeyPair::generate()?))
    }

    /// Reads it with the same checks as a daemon.
    ///
    /// # Errors
    /// The file cannot be used.
    pub fn read(path: &Path, owners: &[u32]) -> Result<Self, IssueError> {
        let bytes = read_guarded(path, Secrecy::Secret, owners).map_err(TlsError::from)?;
        Ok(Self(KeyPair::from_pem(&String::from_utf8_lossy(&bytes)).map_err(|why| TlsError::content(path, why))?))
    }

    /// The secret, as its file has it.
    pub fn pem(&self) -> String {
        self.0.serialize_pem()
    }

    /// The part that others may know.
    pub fn public(&self) -> PublicKey {
        PublicKey(self.0.public_key_raw().to_vec())
    }
}

/// A public key on P-256.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicKey(Vec<u8>);

impl PublicKey {
    /// `None`: these bytes do not have the form of one.
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        (bytes.len() == POINT.0 && bytes[0] == POINT.1).then(|| Self(bytes.to_vec()))
    }

    /// As [`PublicKey::parse`] reads it.
    pub fn into_bytes(self) -> Vec<u8> {
        self.0
    }

    /// The same as of a certificate with this key.
    pub fn id(&self) -> KeyId {
        Sha256::digest(self.subject_public_key_info()).into()
    }
}

impl PublicKeyData for PublicKey {
    fn der_bytes(&self) -> &[u8] {
        &self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

/// An authority with its key.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    cluster: String,
    certificate: String,
    /// When its own certificate ends: nothing that it signs lasts longer.
    ends_s: u64,
    addresses: Addresses,
}

/// The address of each controller, by its name.
pub type Addresses = std::collections::BTreeMap<String, String>;

impl Authority {
    /// A new one with a new key, valid for `days`.
    ///
    /// # Errors
    /// See [`IssueError`].
    pub fn create(cluster: &str, now_s: u64, days: u64) -> Result<Self, IssueError> {
        Self::of(cluster, Key::generate()?, String::new(), 0).renewed(now_s, days)
    }

    /// Reads it, and checks that its signatures will be accepted.
    ///
    /// # Errors
    /// See [`IssueError`].
    pub fn read(cluster: &str, cert: &Path, key: &Path, owners: &[u32]) -> Result<Self, IssueError> {
        let (certificate, key) = (Certificate::read(cert, owners)?, Key::read(key, owners)?);
        let name = common_name(cluster, &key.0);
        let has_name = certificate.der.windows(name.len()).any(|window| window == name.as_bytes());
        if certificate.key != key.public().id() || !has_name {
            return Err(IssueError::Foreign(cert.to_owned()));
        }
        let text = read_guarded(cert, Secrecy::Public, owners).map_err(TlsError::from)?;
        Ok(Self::of(cluster, key, String::from_utf8_lossy(&text).into_owned(), certificate.ends_s))
    }

    fn of(cluster: &str, key: Key, certificate: String, ends_s: u64) -> Self {
        let issuer = Issuer::new(own_params(cluster, &key.0), key.0);
        Self { issuer, cluster: cluster.to_owned(), certificate, ends_s, addresses: Addresses::new() }
    }

    /// Certificates of these controllers then hold for their addresses too.
    #[must_use]
    pub fn with_addresses(self, addresses: Addresses) -> Self {
        Self { addresses, ..self }
    }

    /// The same key with a new certificate. What it has signed stays valid, also for hosts that have the older one.
    ///
    /// # Errors
    /// See [`IssueError`].
    pub fn renewed(self, now_s: u64, days: u64) -> Result<Self, IssueError> {
        let (mut params, ends_s) = (own_params(&self.cluster, self.issuer.key()), now_s + days * DAY_S);
        set_validity(&mut params, now_s, ends_s);
        Ok(Self { certificate: params.self_signed(self.issuer.key())?.pem(), ends_s, ..self })
    }

    /// A certificate for `identity` that is valid for `days`, as PEM. Only the key comes from the member.
    ///
    /// # Errors
    /// See [`IssueError`].
    pub fn sign(&self, identity: &Identity, key: &PublicKey, now_s: u64, days: u64) -> Result<String, IssueError> {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, identity.name.clone());
        params.subject_alt_names = vec![SanType::URI(identity.to_string().as_str().try_into()?)];
        if identity.role == Role::Replica {
            // For Prometheus and curl, which check the name of the host.
            params.subject_alt_names.push(SanType::DnsName(identity.name.as_str().try_into()?));
            match self.addresses.get(&identity.name).filter(|it| **it != identity.name).map(|it| (it, it.parse())) {
                Some((_, Ok(address))) => params.subject_alt_names.push(SanType::IpAddress(address)),
                Some((name, Err(_))) => params.subject_alt_names.extend(name.as_str().try_into().map(SanType::DnsName)),
                None => {}
            }
        }
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        set_validity(&mut params, now_s, (now_s + days * DAY_S).min(self.ends_s));
        Ok(params.signed_by(key, &self.issuer)?.pem())
    }

    /// Its certificate, as PEM.
    pub fn certificate(&self) -> &str {
        &self.certificate
    }

    /// Its secret key, as PEM.
    pub fn key_pem(&self) -> String {
        self.issuer.key().serialize_pem()
    }

    /// When its certificate expires, seconds since the epoch.
    pub fn ends_s(&self) -> u64 {
        self.ends_s
    }
}

/// The name contains a hash of the key, so that two clusters with the same name have different authorities.
fn common_name(cluster: &str, key: &KeyPair) -> String {
    let hash = Sha256::digest(key.public_key_raw());
    let short: String = hash.iter().take(4).map(|byte| format!("{byte:02x}")).collect();
    format!("Muster {cluster} {short}")
}

fn own_params(cluster: &str, key: &KeyPair) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, common_name(cluster, key));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn set_validity(params: &mut CertificateParams, now_s: u64, end_s: u64) {
    let epoch = date_time_ymd(1970, 1, 1);
    params.not_before = epoch + Duration::from_secs(now_s.saturating_sub(EARLY_S));
    params.not_after = epoch + Duration::from_secs(end_s);
}
