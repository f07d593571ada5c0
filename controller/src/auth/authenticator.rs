//! Checks credentials and web tokens.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use muster_channel::tls::{PeerRefused, Role};
use muster_channel::{
    Bearer, CredentialError, Credentials, Expect, Peer, Speaker, VALIDITY_MS, WallClock, controller_audience, verify,
};
use muster_dialect::errno;
use muster_proto::durable::RequestKey;
use muster_proto::wire::{Claim, ClientUser, NotLeader, Request, Signed, WebToken, request};
use prost::Message;
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::administrators::Administrators;
use super::token_files::WebTokens;
use super::token_signatures::NO_KEY;
use super::web_tokens::TokenRules;
use crate::request::{Caller, Refusal};
use crate::services::health::Health;
use crate::services::users::{User, Users, UsersError};
use crate::services::{Counters, add_one};

/// Length of a request id, bytes.
const REQUEST_ID_BYTES: usize = 16;
/// Longest name of a host, a program or a release, bytes.
const NAME_BYTES_MAX: usize = 256;

/// See the module.
pub(crate) struct Authenticator {
    pub(crate) credentials: Arc<dyn Credentials>,
    pub(crate) web_tokens: WebTokens,
    pub(crate) wall_ms: WallClock,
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
        let left_ms = VALIDITY_MS.saturating_sub(signed.age_ms.unwrap_or(0));
        let valid_until = Instant::now() + Duration::from_millis(left_ms);
        let web_token = Bearer::token_in(&signed.credential);
        let mut token_user = None;
        let mut speaker = match &web_token {
            Some(token) => {
                let (user, described) = self.user_of(&self.web_tokens.rules(), token).await.map_err(without_reason)?;
                token_user = described.map(Box::new);
                speaker_for(&user)
            }
            None => self.verify_own(signed).await.map_err(|why| self.refuse(why))?,
        };
        if let Some(user) = speaker.user.take() {
            self.users.learn(speaker.uid, user);
        }
        self.check_peer(peer, &speaker).await?;
        let request = Request::decode(&signed.request[..]).map_err(|_| self.garbage("not a request"))?;
        if web_token.is_some() {
            // A web token is valid for any request.
            speaker.claim.request_id = request.request_id.clone();
        }
        self.check(&request, &speaker)?;
        let Some(body) = request.body else { return Err(self.unknown_kind(&request.release)) };
        if signed.age_ms.is_none() && needs_age(&body) {
            return Err(Refusal::too_old());
        }
        let hash =
            Sha256::digest(if request.content_hash.is_empty() { &signed.request } else { &request.content_hash });
        let key = RequestKey { id: request.request_id, hash: hash.to_vec().into(), valid_until_ms: 0 };
        let caller = Caller {
            uid: speaker.uid,
            gid: speaker.gid,
            name: String::new(),
            admin: self.administrators.is_admin(speaker.uid),
            sender: speaker.claim.sender,
            host: request.host,
            address: peer.address.rsplit_once(':').map_or(&*peer.address, |(host, _)| host).to_owned(),
            local: request.local,
            stale: request.stale,
            // A controller that forwards the request does not lend it its own connection and certificate.
            private: peer.is_private() && web_token.is_none(),
            certificate: peer.certificate().filter(|_| web_token.is_none()),
            has_web_token: web_token.is_some(),
            token_user,
            page_rows: None,
            key,
            valid_until,
        };
        Ok((caller, body))
    }

    /// The user for whom a request with this token is made, if the connection may be that user's.
    pub(crate) async fn authenticate_token(&self, token: &WebToken, peer: &Peer) -> Result<User, Refusal> {
        let (user, _) = self.user_of(&self.web_tokens.rules(), token).await?;
        self.check_peer(peer, &speaker_for(&user)).await.map(|()| user)
    }

    /// Looks up the user of `uid`, unless the caller's token describes that user.
    pub(crate) async fn user_by_uid(&self, caller: &Caller, uid: u32) -> Result<Option<User>, UsersError> {
        match &caller.token_user {
            Some(user) if uid == caller.uid => Ok(Some(User::described(uid, ClientUser::clone(user)))),
            _ => self.users.by_uid(uid).await,
        }
    }

    /// Also returns the token's description of the user, if that counts.
    pub(crate) async fn user_of(
        &self,
        rules: &TokenRules,
        token: &WebToken,
    ) -> Result<(User, Option<ClientUser>), Refusal> {
        let refused = |why: &str| {
            add_one(&self.counters.refused_credentials);
            if why == NO_KEY {
                add_one(&self.counters.unknown_token_keys);
            }
            Refusal::with(errno::SLURM_PROTOCOL_AUTHENTICATION_ERROR, why)
        };
        let now_s = (self.wall_ms)() / 1_000;
        let identity = rules.identity_of(&token.token, now_s).map_err(refused)?;
        let owner = match identity.clone() {
            Some((uid, user)) => User::described(uid, user),
            None => {
                let name = rules.user_of(&token.token, now_s).map_err(refused)?;
                self.users.by_name(&name).await?.ok_or_else(|| refused("the token's user does not exist"))?
            }
        };
        if !self.administrators.is_admin(owner.uid) {
            rules.check_default_limit(&token.token, now_s).map_err(refused)?;
        }
        if token.user.is_empty() || token.user == owner.name {
            return Ok((owner, identity.map(|(_, user)| user)));
        }
        if !self.administrators.is_admin(owner.uid) {
            return Err(refused("only a token of root or SlurmUser can be used for another user"));
        }
        let named = self.users.by_name(&token.user).await?.ok_or_else(|| refused("the named user does not exist"))?;
        Ok((named, None))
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
        if let Some(restriction) = &*self.health.restriction.borrow()
            && !self.administrators.is_admin(speaker.uid)
        {
            let why = format!("controller {} serves only administrators: {}", self.controller, restriction.why);
            return Err(CredentialError::Unavailable(why).into());
        }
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
        if request.release.len() > NAME_BYTES_MAX {
            return Err(self.garbage("the name of a release is too long"));
        }
        Ok(())
    }

    /// The previous release names none, but sends no unknown kind either. So such a request is of an even older one.
    fn unknown_kind(&self, release: &str) -> Refusal {
        if release.is_empty() {
            return Refusal::too_old();
        }
        let controller = &self.controller;
        self.garbage(&format!("controller {controller} does not know this request of Muster {release}: upgrade it"))
    }

    fn garbage(&self, why: &str) -> Refusal {
        add_one(&self.counters.garbage);
        let error = errno::SLURM_UNEXPECTED_MSG_ERROR;
        Refusal::with(error, format!("{}: {why}", error.text()))
    }
}

/// Without its age, a late repeat could be carried out twice. Streams and the requests between controllers have none.
fn needs_age(body: &request::Body) -> bool {
    use request::Body;
    !matches!(body, Body::Watch(_) | Body::SaveSnapshot(_) | Body::JoinCluster(_) | Body::Ping(_))
}

fn speaker_for(user: &User) -> Speaker {
    let claim = Claim { sender: "client".into(), ..Claim::default() };
    Speaker { uid: user.uid, gid: user.gid, claim, user: None }
}

/// Commands print only Slurm's text for a bad token.
fn without_reason(refusal: Refusal) -> Refusal {
    let error = errno::SLURM_PROTOCOL_AUTHENTICATION_ERROR;
    if matches!(&refusal, Refusal::Failed(failure) if failure.error == error.code) {
        Refusal::slurm(error)
    } else {
        refusal
    }
}
