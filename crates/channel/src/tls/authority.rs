//! The authority of a cluster, and the keys of its members. `muster pki` and the controllers sign with it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    PKCS_ECDSA_P256_SHA256, PublicKeyData, SanType, SerialNumber, SignatureAlgorithm, date_time_ymd,
};
use ring::rand::{SecureRandom, SystemRandom};
use sha2::{Digest, Sha256};
use thiserror::Error;

use super::certificate::Certificate;
use super::error::TlsError;
use super::files::{Secrecy, read_guarded};
use super::trust_file::TrustFile;
use crate::peers::identity::{Identity, KeyId, Role};

/// Seconds of a day.
pub const DAY_S: u64 = 86_400;
/// How long an authority's certificate is valid, days.
pub const AUTHORITY_DAYS: u64 = 3650;
/// How long a member's certificate is valid, days.
pub const MEMBER_DAYS: u64 = 365;
/// Certificates begin a little early: clocks differ.
const EARLY_S: u64 = 3600;
/// A controller's certificate begins at most so many days before it is made. Apple's browsers refuse one of more than 825 days.
const BACKDATED_DAYS_MAX: u64 = 400;
/// With the sign that DER may add, this stays within the 20 bytes of RFC 5280, section 4.1.2.2.
const SERIAL_NUMBER_BYTES: usize = 16;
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
        Ok(Self(KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?))
    }

    /// Reads it with the same checks as a daemon.
    ///
    /// # Errors
    /// The file cannot be used.
    pub fn read(path: &Path, owners: &[u32]) -> Result<Self, IssueError> {
        let bytes = read_guarded(path, Secrecy::Secret, owners).map_err(TlsError::from)?;
        Ok(Self(
            KeyPair::from_pem(&muster_dialect::text::decode_unchecked(&bytes))
                .map_err(|why| TlsError::content(path, why))?,
        ))
    }

    /// `None`: the text has no key as PEM.
    pub fn parse(pem: &str) -> Option<Self> {
        KeyPair::from_pem(pem).ok().map(Self)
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
    /// Its own certificate. Nothing that it signs lasts longer.
    own: Certificate,
    /// The file that has this certificate.
    file: TrustFile,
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
        let key = Key::generate()?;
        let own = self_signed(cluster, &key.0, now_s.saturating_sub(EARLY_S), now_s + days * DAY_S)?;
        let file = TrustFile { authorities: vec![own], ..TrustFile::default() };
        Ok(Self::of(cluster, file, key).expect("the certificate was made for this key"))
    }

    /// Reads it, and checks that its signatures will be accepted.
    ///
    /// # Errors
    /// See [`IssueError`].
    ///
    /// Blocks: it reads the files.
    pub fn read(cluster: &str, cert: &Path, key: &Path, owners: &[u32]) -> Result<Self, IssueError> {
        let authority = Self::of(cluster, TrustFile::read(cert, owners)?, Key::read(key, owners)?);
        authority.ok_or_else(|| IssueError::Foreign(cert.to_owned()))
    }

    /// `None`: `file` has no certificate that Muster has made for this cluster with this key.
    pub fn of(cluster: &str, file: TrustFile, key: Key) -> Option<Self> {
        let own = file.authority(key.public().id())?.clone();
        let name = common_name(cluster, &key.0);
        if !own.der.windows(name.len()).any(|window| window == name.as_bytes()) {
            return None;
        }
        let issuer = Issuer::new(own_params(cluster, &key.0), key.0);
        Some(Self { issuer, cluster: cluster.to_owned(), own, file, addresses: Addresses::new() })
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
    pub fn renewed(mut self, now_s: u64, days: u64) -> Result<Self, IssueError> {
        self.own = self_signed(&self.cluster, self.issuer.key(), self.begins_s(now_s), now_s + days * DAY_S)?;
        for old in self.file.authorities.iter_mut().filter(|it| it.key == self.own.key) {
            old.clone_from(&self.own);
        }
        Ok(self)
    }

    /// Makes the authority that is to replace this one.
    ///
    /// # Errors
    /// See [`IssueError`].
    pub fn successor(&self, now_s: u64) -> Result<Successor, IssueError> {
        let key = Key::generate()?;
        let certificate = self_signed(&self.cluster, &key.0, self.begins_s(now_s), now_s + AUTHORITY_DAYS * DAY_S)?;
        let mut params = own_params(&self.cluster, &key.0);
        // The cross certificates of later authorities will stand between this one and a member.
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.use_authority_key_identifier_extension = true;
        set_dates_and_serial(&mut params, certificate.begins_s, certificate.ends_s)?;
        let cross_certificate = params.signed_by(&key.0, &self.issuer)?.der().to_vec();
        Ok(Successor { key, certificate, cross_certificate })
    }

    /// A certificate for `identity` that is valid for `days`, as PEM. Only the key comes from the member.
    ///
    /// # Errors
    /// See [`IssueError`].
    pub fn sign(&self, identity: &Identity, key: &PublicKey, now_s: u64, days: u64) -> Result<String, IssueError> {
        let since_s = if identity.role == Role::Replica { now_s.saturating_sub(BACKDATED_DAYS_MAX * DAY_S) } else { 0 };
        self.sign_since(identity, key, since_s, now_s, days)
    }

    /// The same for a certificate that begins with this authority, but not before `since_s`.
    pub(crate) fn sign_since(
        &self,
        identity: &Identity,
        key: &PublicKey,
        since_s: u64,
        now_s: u64,
        days: u64,
    ) -> Result<String, IssueError> {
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
        let ends_s = (now_s + days * DAY_S).min(self.own.ends_s);
        set_dates_and_serial(&mut params, self.begins_s(now_s).max(since_s), ends_s)?;
        Ok(params.signed_by(key, &self.issuer)?.pem() + &self.cross_certificates(ends_s))
    }

    /// Certificates begin with their authority. So one that is made while the clock is ahead is valid at the right date too.
    fn begins_s(&self, now_s: u64) -> u64 {
        self.own.begins_s.min(now_s.saturating_sub(EARLY_S))
    }

    /// The chain from this authority to its predecessors as PEM, as far as it is valid until `ends_s`.
    fn cross_certificates(&self, ends_s: u64) -> String {
        let all = self.file.trust.cross_certificates.iter().filter_map(|der| Certificate::of(der));
        let chain = all.skip_while(|it| it.key != self.own.key);
        chain.take_while(|it| it.ends_s >= ends_s).map(|it| it.pem()).collect()
    }

    /// The file with its certificate, which the hosts get.
    pub fn file(&self) -> &TrustFile {
        &self.file
    }

    /// Its secret key, as PEM.
    pub fn key_pem(&self) -> String {
        self.issuer.key().serialize_pem()
    }

    /// Its own certificate.
    pub fn certificate(&self) -> &Certificate {
        &self.own
    }
}

/// A new authority that is to replace an old one.
pub struct Successor {
    /// Its secret key.
    pub key: Key,
    /// Its own certificate.
    pub certificate: Certificate,
    /// Its key as the old authority has signed it, in DER form. With it, a host that knows only the old one accepts new certificates.
    pub cross_certificate: Vec<u8>,
}

fn self_signed(cluster: &str, key: &KeyPair, begins_s: u64, ends_s: u64) -> Result<Certificate, IssueError> {
    let mut params = own_params(cluster, key);
    set_dates_and_serial(&mut params, begins_s, ends_s)?;
    Ok(Certificate::of(params.self_signed(key)?.der()).ok_or(rcgen::Error::CouldNotParseCertificate)?)
}

/// The name contains a hash of the key, so that two clusters with the same name have different authorities.
fn common_name(cluster: &str, key: &KeyPair) -> String {
    let hash = Sha256::digest(key.public_key_raw());
    let short = hex::encode(&hash[..4]);
    format!("Muster {cluster} {short}")
}

fn own_params(cluster: &str, key: &KeyPair) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, common_name(cluster, key));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

/// The serial number is random. rcgen would derive it from the key, which a renewal keeps.
fn set_dates_and_serial(params: &mut CertificateParams, begins_s: u64, end_s: u64) -> Result<(), IssueError> {
    let epoch = date_time_ymd(1970, 1, 1);
    params.not_before = epoch + Duration::from_secs(begins_s);
    params.not_after = epoch + Duration::from_secs(end_s);
    let mut serial_number = [0; SERIAL_NUMBER_BYTES];
    SystemRandom::new().fill(&mut serial_number).map_err(|_| rcgen::Error::RingUnspecified)?;
    params.serial_number = Some(SerialNumber::from_slice(&serial_number));
    Ok(())
}
