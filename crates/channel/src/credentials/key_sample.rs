//! A credential that allows nothing. A host that can read it has the key of the host that made it
//! (docs/internals/nodes.md#testing-the-key).

use std::sync::Arc;

use muster_proto::wire::{Claim, KeyVerdict, Signed};

use super::credential::{CredentialError, Credentials, Expect, seal, verify};

/// No service has this name, so none accepts a sample.
const AUDIENCE: &str = "key test";

/// Makes a sample, which any number of hosts can test.
///
/// # Errors
/// [`CredentialError::Unavailable`] if munge does not answer.
pub async fn make_key_sample(credentials: &Arc<dyn Credentials>) -> Result<Signed, CredentialError> {
    seal(credentials, Vec::new(), Claim { audience: AUDIENCE.to_owned(), ..Claim::default() }).await
}

/// Tries to read a sample of another host.
pub async fn test_key_sample(credentials: &Arc<dyn Credentials>, sample: &Signed) -> KeyVerdict {
    match verify(credentials, sample, Expect { cluster: "", cluster_id: &[], audience: AUDIENCE }).await {
        // Several nodes may share one munged, which recognises a replay only if it has the key.
        Ok(_) | Err(CredentialError::Replayed) => KeyVerdict::Accepted,
        Err(CredentialError::Invalid(_)) => KeyVerdict::OtherKey,
        Err(CredentialError::Expired) => KeyVerdict::OtherTime,
        Err(CredentialError::Unavailable(_) | CredentialError::AnotherController | CredentialError::Bound(_)) => {
            KeyVerdict::Untested
        }
    }
}
