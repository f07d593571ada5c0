//! The bytes of a credential: `slurm:` ‖ id of the key ‖ salt ‖ the content, in ChaCha20-Poly1305.
//!
//! HKDF derives a cipher key from the site's key and the random salt. It is used once, so the nonce is constant.

use muster_proto::wire::KeyCredential;
use prost::Message;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce};
use ring::hkdf::{HKDF_SHA256, Prk, Salt};
use ring::rand::{SecureRandom, SystemRandom};

use crate::credentials::CredentialError;

pub(super) const PREFIX: &[u8] = b"slurm:";
const CONTEXT: &[u8] = b"muster auth/slurm 1";
const ID_BYTES: usize = 8;
const SALT_BYTES: usize = 24;

/// One key of the site.
pub(super) struct Key {
    /// Derived from the secret, so that a key can move from slurm.key into slurm.jwks.
    id: [u8; ID_BYTES],
    secret: Prk,
    expires_s: Option<u64>,
}

impl Key {
    pub(super) fn new(secret: &[u8], expires_s: Option<u64>) -> Self {
        let (secret, mut id) = (Salt::new(HKDF_SHA256, CONTEXT).extract(secret), [0; 32]);
        secret.expand(&[b"id"], HKDF_SHA256).and_then(|it| it.fill(&mut id)).expect("SHA-256 has 32 bytes");
        Self { id: std::array::from_fn(|at| id[at]), secret, expires_s }
    }

    fn is_valid(&self, now_s: u64) -> bool {
        self.expires_s.is_none_or(|end_s| now_s < end_s)
    }

    fn cipher(&self, salt: &[u8]) -> (LessSafeKey, Nonce) {
        let info = [b"cipher", salt];
        let key = self.secret.expand(&info, &CHACHA20_POLY1305).expect("HKDF gives 32 bytes");
        (LessSafeKey::new(key.into()), Nonce::assume_unique_for_key([0; NONCE_LEN]))
    }
}

/// Uses the first key that has not expired.
pub(super) fn seal(keys: &[Key], content: &KeyCredential) -> Result<Vec<u8>, &'static str> {
    let key = keys.iter().find(|key| key.is_valid(content.made_s)).ok_or("all keys of slurm.jwks have expired")?;
    let (mut salt, mut sealed) = ([0; SALT_BYTES], content.encode_to_vec());
    SystemRandom::new().fill(&mut salt).map_err(|_| "the kernel gives no random numbers")?;
    let (cipher, nonce) = key.cipher(&salt);
    cipher.seal_in_place_append_tag(nonce, Aad::empty(), &mut sealed).map_err(|_| "the credential is too large")?;
    Ok([PREFIX, &key.id, &salt, &sealed].concat())
}

/// The content, and a random number that identifies the credential.
pub(super) fn open(keys: &[Key], credential: &[u8], now_s: u64) -> Result<(KeyCredential, u64), CredentialError> {
    let invalid = |why: &str| CredentialError::Invalid(why.to_owned());
    let (id, salt, sealed) = split(credential).ok_or_else(|| invalid("not one of auth/slurm"))?;
    let key = keys.iter().find(|key| key.id == *id && key.is_valid(now_s));
    let key = key.ok_or_else(|| invalid("made with another slurm.key, or with a key that has expired"))?;
    let ((cipher, nonce), mut sealed) = (key.cipher(salt), sealed.to_vec());
    let plain = cipher.open_in_place(nonce, Aad::empty(), &mut sealed).ok();
    let content = plain.and_then(|it| KeyCredential::decode(&*it).ok()).ok_or_else(|| invalid("damaged"))?;
    Ok((content, u64::from_le_bytes(std::array::from_fn(|at| salt[at]))))
}

fn split(credential: &[u8]) -> Option<(&[u8; ID_BYTES], &[u8; SALT_BYTES], &[u8])> {
    let (id, rest) = credential.strip_prefix(PREFIX)?.split_first_chunk()?;
    let (salt, sealed) = rest.split_first_chunk()?;
    Some((id, salt, sealed))
}
