//! Makes and checks the credential of a request. It binds the sender's uid to a claim about the request.

use std::sync::Arc;

use bytes::Bytes;
use muster_proto::wire::{Claim, ClientUser, Signed};
use prost::Message;
use sha2::{Digest, Sha256};
use thiserror::Error;
use tokio::sync::Semaphore;

use crate::names::is_for_controller;

/// Largest credential that is read, bytes. Ours have some 300, and with `use_client_ids` also the groups of the user.
pub(crate) const CREDENTIAL_BYTES_MAX: usize = 64 * 1024;

/// The sender of a request, as its credential proves.
#[derive(Clone, Debug, PartialEq)]
pub struct Speaker {
    /// Effective user id of the process that made the credential.
    pub uid: u32,
    /// Its effective group id.
    pub gid: u32,
    /// The content of the credential.
    pub claim: Claim,
    /// With `use_client_ids`: the user, as the sender's host knows it.
    pub user: Option<ClientUser>,
}

/// Why a credential could not be made, or was refused.
#[derive(Debug, Error, PartialEq, Eq, Clone)]
pub enum CredentialError {
    /// munge does not answer. Retry later.
    #[error("{0}")]
    Unavailable(String),
    /// It was used before. The client has to make a fresh one.
    #[error("credential replayed")]
    Replayed,
    /// Too old, or from a clock far ahead.
    #[error("credential expired or from the future: check the clocks")]
    Expired,
    /// Forged, damaged, of another key, or too large.
    #[error("invalid credential: {0}")]
    Invalid(String),
    /// It is for another controller, or for none by name.
    #[error("credential is for another controller")]
    AnotherController,
    /// It was made for another request, cluster or receiver.
    #[error("credential is bound to another {0}")]
    Bound(&'static str),
}

/// A way to make credentials: `auth/munge`, `auth/slurm` or `auth/none`.
pub trait Credentials: Send + Sync + 'static {
    /// Wraps `payload` so that the receiver learns this process's uid and gid.
    ///
    /// # Errors
    /// [`CredentialError::Unavailable`] if munge does not answer.
    fn wrap(&self, payload: &[u8]) -> Result<Bytes, CredentialError>;
    /// The payload, uid and gid of a credential.
    ///
    /// # Errors
    /// Everything but `Bound` and `AnotherController`.
    fn unwrap(&self, credential: &[u8]) -> Result<(Vec<u8>, u32, u32), CredentialError>;
    /// Also returns the user, if the credential describes it.
    ///
    /// # Errors
    /// As [`Credentials::unwrap`].
    fn unwrap_with_user(&self, credential: &[u8]) -> Result<(Vec<u8>, u32, u32, Option<ClientUser>), CredentialError> {
        self.unwrap(credential).map(|(payload, uid, gid)| (payload, uid, gid, None))
    }
    /// Whether these calls block, and so need a thread of their own.
    fn blocks(&self) -> bool;
    /// Limits how many such calls run at once. `None`: no limit.
    fn concurrency(&self) -> Option<&Semaphore> {
        None
    }
    /// The value of `AuthType`.
    fn name(&self) -> &'static str;
}

/// The requirements of the receiver of a credential.
#[derive(Clone, Copy, Debug)]
pub struct Expect<'a> {
    /// `ClusterName`.
    pub cluster: &'a str,
    /// Checked only if both sides know it.
    pub cluster_id: &'a [u8],
    /// The receiver: "controller:NAME", "node:NAME", "replica:ID".
    pub audience: &'a str,
}

/// Adds the digest of `request` to the claim.
pub fn seal_claim(request: &[u8], mut claim: Claim) -> Claim {
    claim.digest = Bytes::copy_from_slice(&Sha256::digest(request));
    claim
}

/// Signs the encoded `request`. `claim` names cluster, request id, audience and sender.
///
/// # Errors
/// [`CredentialError::Unavailable`] if munge does not answer.
pub async fn seal(
    credentials: &Arc<dyn Credentials>,
    request: Vec<u8>,
    claim: Claim,
) -> Result<Signed, CredentialError> {
    let payload = seal_claim(&request, claim).encode_to_vec();
    let credential = on_own_thread(credentials, move |credentials| credentials.wrap(&payload)).await?;
    Ok(Signed { credential, request: request.into(), age_ms: None })
}

/// Checks that `signed` is fresh, unaltered and meant for us, and returns its sender.
///
/// # Errors
/// The reason to refuse it. The request must not be used then.
pub async fn verify(
    credentials: &Arc<dyn Credentials>,
    signed: &Signed,
    expect: Expect<'_>,
) -> Result<Speaker, CredentialError> {
    if signed.credential.len() > CREDENTIAL_BYTES_MAX {
        return Err(CredentialError::Invalid(format!("{} bytes long", signed.credential.len())));
    }
    let credential = signed.credential.clone();
    let (payload, uid, gid, user) = on_own_thread(credentials, move |it| it.unwrap_with_user(&credential)).await?;
    let claim = Claim::decode(&payload[..]).map_err(|_| CredentialError::Invalid("no claim inside".into()))?;
    if claim.digest[..] != Sha256::digest(&signed.request)[..] {
        return Err(CredentialError::Bound("request"));
    }
    let other_id =
        !claim.cluster_id.is_empty() && !expect.cluster_id.is_empty() && claim.cluster_id != expect.cluster_id;
    if claim.cluster != expect.cluster || other_id {
        return Err(CredentialError::Bound("cluster"));
    }
    if claim.audience != expect.audience {
        if is_for_controller(&claim.audience) && is_for_controller(expect.audience) {
            return Err(CredentialError::AnotherController);
        }
        return Err(CredentialError::Bound("receiver"));
    }
    Ok(Speaker { uid, gid, claim, user })
}

async fn on_own_thread<T: Send + 'static>(
    credentials: &Arc<dyn Credentials>,
    work: impl FnOnce(&dyn Credentials) -> Result<T, CredentialError> + Send + 'static,
) -> Result<T, CredentialError> {
    if !credentials.blocks() {
        return work(&**credentials);
    }
    let _permit = match credentials.concurrency() {
        // It is never closed.
        Some(limit) => limit.acquire().await.ok(),
        None => None,
    };
    let worker = credentials.clone();
    // May wait: on a thread of the blocking pool, and `concurrency` limits their number.
    let done = tokio::task::spawn_blocking(move || work(&*worker)).await;
    done.unwrap_or_else(|_| Err(CredentialError::Unavailable("the authentication thread ended".into())))
}
