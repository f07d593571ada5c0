//! Web tokens whose signature was right. A program sends the same token with each request, and RS256 is slow.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use serde_json::Value as Json;
use sha2::{Digest, Sha256};

use super::token_signatures::Algorithm;

/// Web tokens whose signature is not checked again. With more, all are checked anew.
const TOKENS_MAX: usize = 128;

/// What a token says. Its times and its issuer are still to be checked.
pub(super) type SignedClaims = (Algorithm, Arc<Json>);

/// It belongs to one set of keys. Tokens are found by their hash, so the time of a search says nothing about them.
#[derive(Default)]
pub(super) struct CheckedTokens(Mutex<BTreeMap<[u8; 32], SignedClaims>>);

impl CheckedTokens {
    /// Calls `check` unless it has accepted `token` before.
    pub(super) fn claims<E>(
        &self,
        token: &str,
        check: impl FnOnce() -> Result<(Algorithm, Json), E>,
    ) -> Result<SignedClaims, E> {
        let known = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let hash: [u8; 32] = Sha256::digest(token).into();
        if let Some(claims) = known().get(&hash) {
            return Ok(claims.clone());
        }
        let (algorithm, claims) = check()?;
        let claims = (algorithm, Arc::new(claims));
        let mut known = known();
        if known.len() >= TOKENS_MAX {
            known.clear();
        }
        known.insert(hash, claims.clone());
        Ok(claims)
    }
}
