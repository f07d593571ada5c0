//! How the log names the secret of a join token.

use sha2::{Digest, Sha256};

/// Length of a token's hash, bytes.
pub const HASH_BYTES: usize = 32;
/// So many bytes of the hash are the token's id.
const ID_BYTES: usize = 6;

/// What the log stores in place of the secret. The secret is random, so a fast hash is enough.
pub fn hash_of(secret: &[u8]) -> [u8; HASH_BYTES] {
    Sha256::digest(secret).into()
}

/// The name of a token in listings and messages. It reveals nothing about the secret.
pub fn id_of(hash: &[u8]) -> String {
    hex::encode(&hash[..hash.len().min(ID_BYTES)])
}
