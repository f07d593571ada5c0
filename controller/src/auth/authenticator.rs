//! Checks credentials and session tokens.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use muster_channel::tls::{PeerRefused, Role};
use muster_channel::{CredentialError, Credentials, Expect, Peer, Speaker, VALIDITY_MS, controller_audience, verify};
use muster_dialect::errno;
use muster_proto::durable::RequestKey;
use muster_proto::wire::{NotLeader, Request, Signed, request};
use prost::Message;
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::administrators::Administrators;
use super::session_tokens::SessionTokens;
use crate::request::{Caller, Refusal, TokenKey};
use crate::services::health::Health;
use crate::services::users::Users;
use crate::services::{Counters, add_one};

/// Length of a request id, bytes.
const REQUEST_ID_BYTES: usize = 16;
/// Longest host or program name, bytes.
const NAME_BYTES_MAX: usize = 256;

/// See the module.
pub(crate) struct Authenticator {
    pub(crate) credentials: Arc<dyn Credentials>,
    pub(crate) session_tokens: SessionTokens,
    pub(crate) administrators: Administrators,
    pub(crate) users: Arc<dyn Users>,
    pub(crate) health: Arc<Health>,
    pub(crate) counters: Arc<Counters>,
    /// `ClusterName`.
    pub(crate) cluster: String,
    /// Once this controller is a member of a cluster.
    pub(crate) cluster_id: OnceLock<[u8; 16]>,
    /// The name of this controller.
    pub(crate) controller: String,
}

impl Authenticator {
    /// Authenticates `signed`, and decodes the request in it.
    pub(crate) async fn authenticate(&self, signed: &Signed, peer: &Peer) -> Result<(Caller, request::Body), Refusal> {
        let left = |age_ms: u64| Duration::from_millis(VALIDITY_MS.saturating_sub(age_ms));
        let valid_until = signed.age_ms.map(|age_ms| Instant::now() + left(age_ms));
        let by_token = signed.session.is_some();
        let mut speaker = match by_token {
            true => self.session_tokens.check(signed, Instant::now())?,
            false => self.verify_own(signed).await.map_err(|why| self.refuse(why))?,
        };
        self.check_peer(peer, &speaker).await?;
        let request = Request::decode(&signed.request[..]).map_err(|_| self.garbage("not a request"))?;
        if by_token {
            // The proof covers these bytes, and the id is among them.
            speaker.claim.request_id = request.request_id.clone();
        }
        self.check(&request, &speaker)?;
        let Some(body) = request.body else { return Err(self.garbage("a request of an unknown kind")) };
        let key = RequestKey {
            id: request.request_id,
            hash: Sha256::digest(&signed.request).to_vec().into(),
            valid_until_ms: request.valid_until_ms,
        };
        let caller = Caller {
            uid: speaker.uid,
            gid: speaker.gid,
            name: String::new(),
            admin: self.administrators.is_admin(speaker.uid),
            sender: speaker.claim.sender,
            token_key: Some(TokenKey(speaker.claim.session_key)).filter(|key| !key.0.is_empty()),
            host: request.host,
            address: peer.address.rsplit_once(':').map_or(&*peer.address, |(host, _)| host).to_owned(),
            local: request.local,
            stale: request.stale,
            private: peer.is_private(),
            certificate: peer.certificate(),
            key,
            valid_until,
        };
        Ok((caller, body))
    }

    /// Checks a credential for this controller.
    pub(crate) async fn verify_own(&self, signed: &Signed) -> Result<Speaker, CredentialError> {
        self.verify(signed, &controller_audience(&self.controller)).await
    }

    /// Checks a credential for `audience`.
    pub(crate) async fn verify(&self, signed: &Signed, audience: &str) -> Result<Speaker, CredentialError> {
        let cluster_id = self.cluster_id.get().map_or(&[][..], |id| &id[..]);
        let expect = Expect { cluster: &self.cluster, cluster_id, audience };
        let verified = tokio::select! {
            biased;
            why = self.health.no_credentials() => return Err(CredentialError::Unavailable(why)),
            verified = verify(&self.credentials, signed, expect) => verified,
        };
        if verified.is_err() {
            add_one(&self.counters.refused_credentials);
        }
        verified
    }

    /// A credential for another controller may be stolen. The client is told this controller's name, and makes a new one.
    fn refuse(&self, why: CredentialError) -> Refusal {
        match why {
            CredentialError::AnotherController => {
                Refusal::Redirect(NotLeader { leader_name: self.controller.clone(), ..NotLeader::default() })
            }
            why => why.into(),
        }
    }

    /// Where the site has certificates, the connection must belong to the user or replica that the credential names.
    async fn check_peer(&self, peer: &Peer, speaker: &Speaker) -> Result<(), Refusal> {
        let refused = |why: PeerRefused| {
            add_one(&self.counters.refused_credentials);
            Refusal::with(errno::SLURM_PROTOCOL_AUTHENTICATION_ERROR, why.to_string())
        };
        if let Some(replica) = speaker.claim.sender.strip_prefix("replica:") {
            return peer.check(Role::Replica, Some(replica)).map_err(refused);
        }
        let Some(name) = peer.check_client().map_err(refused)? else { return Ok(()) };
        match self.users.by_name(name).await {
            Ok(Some(user)) if user.uid == speaker.uid => Ok(()),
            _ => {
                let why = format!("the certificate is of user {name}, who is not uid {} here", speaker.uid);
                Err(Refusal::with(errno::SLURM_PROTOCOL_AUTHENTICATION_ERROR, why))
            }
        }
    }

    fn check(&self, request: &Request, speaker: &Speaker) -> Result<(), Refusal> {
        if request.request_id.len() != REQUEST_ID_BYTES {
            return Err(self.garbage("a request id has 16 bytes"));
        }
        if request.request_id != speaker.claim.request_id {
            return Err(Refusal::with(
                errno::ESLURM_AUTH_CRED_INVALID,
                "Invalid authentication credential: credential is bound to another request",
            ));
        }
        if request.host.len() > NAME_BYTES_MAX || request.program.len() > NAME_BYTES_MAX {
            return Err(self.garbage("a host or program name is too long"));
        }
        Ok(())
    }

    fn garbage(&self, why: &str) -> Refusal {
        add_one(&self.counters.garbage);
        let error = errno::SLURM_UNEXPECTED_MSG_ERROR;
        Refusal::with(error, format!("{}: {why}", error.text()))
    }
}
