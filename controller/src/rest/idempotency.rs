//! `Idempotency-Key`: the ids of the requests to the cluster follow from the client's key, so the cluster recognises a repeat.

use std::sync::atomic::{AtomicU32, Ordering};

use axum::http::request::Parts;
use muster_fields::Problem;
use muster_proto::wire::request;
use serde_json::Value as Json;
use sha2::{Digest, Sha256};

use super::call::invalid_query;
use crate::request::only_reads;

/// Longest key.
const KEY_BYTES_MAX: usize = 256;

/// The key of one HTTP request. The cluster keeps the ids of each user apart.
pub(super) struct IdempotencyKey {
    key: Vec<u8>,
    /// Of the HTTP request. The requests to the cluster may differ in a repeat, for example by a time such as `now+1hour`.
    pub(super) content_hash: [u8; 32],
    changes: AtomicU32,
}

impl IdempotencyKey {
    /// `None`: the request has no key.
    pub(super) fn of(head: &Parts, body: &Json) -> Result<Option<Self>, Problem> {
        let Some(key) = head.headers.get("idempotency-key") else { return Ok(None) };
        if !(1..=KEY_BYTES_MAX).contains(&key.len()) {
            return Err(invalid_query(format!("A key has 1 to {KEY_BYTES_MAX} bytes"), "Idempotency-Key"));
        }
        let content = format!("{} {}?{} {body}", head.method, head.uri.path(), head.uri.query().unwrap_or_default());
        Ok(Some(Self { key: key.as_bytes().to_vec(), content_hash: Sha256::digest(content).into(), changes: 0.into() }))
    }

    /// The id for the next request to the cluster. `None`: repeating that request does no harm.
    pub(super) fn next_id(&self, body: &request::Body) -> Option<[u8; 16]> {
        let mut encoded = Vec::new();
        body.encode(&mut encoded);
        if only_reads(&encoded) || matches!(body, request::Body::PutBlob(_)) {
            return None;
        }
        let number = self.changes.fetch_add(1, Ordering::Relaxed);
        Sha256::digest([&number.to_be_bytes()[..], &self.key].concat()).first_chunk().copied()
    }
}
