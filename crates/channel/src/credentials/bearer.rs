//! `auth/jwt`: a JSON web token in place of a credential. A token is valid for any request until it expires.

use bytes::Bytes;
use muster_proto::wire::WebToken;
use prost::Message;

use super::credential::{CredentialError, Credentials};

const PREFIX: &[u8] = b"jwt:";

/// Sends a token with each request. It has no `Debug`, because the token is a secret.
#[derive(Clone)]
pub struct Bearer(Bytes);

impl Bearer {
    pub fn new(token: &WebToken) -> Self {
        Self([PREFIX, &token.encode_to_vec()].concat().into())
    }

    /// The token in a credential. `None`: the credential is of another kind.
    pub fn token_in(credential: &[u8]) -> Option<WebToken> {
        credential.strip_prefix(PREFIX).map(|rest| WebToken::decode(rest).unwrap_or_default())
    }
}

impl Credentials for Bearer {
    fn wrap(&self, _payload: &[u8]) -> Result<Bytes, CredentialError> {
        Ok(self.0.clone())
    }

    fn unwrap(&self, _credential: &[u8]) -> Result<(Vec<u8>, u32, u32), CredentialError> {
        Err(CredentialError::Invalid("auth/jwt cannot check credentials".into()))
    }

    fn blocks(&self) -> bool {
        false
    }

    fn name(&self) -> &'static str {
        "auth/jwt"
    }
}
