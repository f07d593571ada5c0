//! Asks the cluster for configuration and certificates: with a token, or as a host that has joined before.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_proto::wire::{ClusterDescription, Enroll, Enrolled, Failure, reply, request};

use super::discovery::{Discovered, discover};
use super::error::JoinError;
use super::keys::HostKeys;
use super::token::JoinToken;
use crate::client::{CallError, Client, ClientOptions};
use crate::credentials::{Credentials, Munge, NoAuth};
use crate::home::Home;
use crate::peers::identity::Role;
use crate::platform::Platform;
use crate::slurm_key::{KeyClient, KeyFiles};
use crate::tls::{Certificate, Tls, TrustFile};

/// The leader may wait 20 seconds to see whether another machine with the node's name is silent.
const ONE_TRY: Duration = Duration::from_secs(40);
const GIVE_UP: Duration = Duration::from_secs(90);
/// Slurm's errors for a credential that is invalid, and for one that has expired.
const CREDENTIAL_INVALID: u32 = 6000;
const CREDENTIAL_EXPIRED: u32 = 6001;
/// The error of a token that has expired or was revoked: EKEYREJECTED.
pub const TOKEN_IS_VOID: u32 = 129;
/// The error of a host whose key is revoked: EKEYREVOKED.
pub const KEY_IS_REVOKED: u32 = 128;

/// A host that asks.
#[derive(Clone)]
pub struct Applicant {
    /// Where it keeps its files.
    pub home: Home,
    /// For a cluster with `auth/slurm`.
    pub keys: KeyFiles,
    /// Without TLS.
    pub platform: Platform,
    /// Its `NodeName` or `SlurmctldHost`. Empty: the cluster finds it by the host's name.
    pub name: String,
}

/// What the cluster has answered. Nothing is stored yet.
pub struct Enrollment {
    /// `ClusterName`.
    pub cluster: String,
    /// Configuration and certificates.
    pub enrolled: Enrolled,
    /// The keys that the certificates are for.
    pub keys: HostKeys,
    /// Why the token was not accepted, if the host did not need it.
    pub void_token: Option<String>,
}

impl Applicant {
    async fn join(&self, token: &JoinToken) -> Result<Enrollment, JoinError> {
        let mut authority = token.authority;
        // A token may be older than the authority of this host, which must not trust a former one again.
        if let Some(known) = self.authorities()?
            && authority.is_some_and(|key| Certificate::find(&known.lineage(), key).is_some())
        {
            authority = known.signer();
        }
        let discovered = discover(&self.platform, &token.controllers, authority).await?;
        self.check_home(&discovered.description)?;
        let request = Enroll { secret: token.secret.to_vec().into(), ..Enroll::default() };
        let enroll = |keys| self.enroll(&discovered, &token.controllers, keys, request.clone());
        match enroll(HostKeys::read_or_make(&self.home)?).await {
            Err(JoinError::KeyIsRevoked(_)) => enroll(HostKeys::make()?).await,
            result => result,
        }
    }

    /// Joins with a token. A host that has joined before needs no valid one, and then keeps its role. So a playbook can
    /// be run again after its token has expired.
    ///
    /// # Errors
    /// See [`JoinError`].
    pub async fn join_or_renew(&self, token: &JoinToken) -> Result<Enrollment, JoinError> {
        let why = match self.join(token).await {
            Err(JoinError::TokenIsVoid(why)) if self.home.cluster().is_some() => why,
            result => return result,
        };
        let renewed = self.renew(&token.controllers, false).await?;
        let has_name = self.name.is_empty() || self.name == renewed.enrolled.node;
        if has_name { Ok(Enrollment { void_token: Some(why), ..renewed }) } else { Err(JoinError::TokenIsVoid(why)) }
    }

    /// Asks without a token. A node gets a new certificate for its key. `configless`: for `--conf-server`.
    ///
    /// # Errors
    /// See [`JoinError`].
    pub async fn renew(&self, controllers: &[String], configless: bool) -> Result<Enrollment, JoinError> {
        let authority = self.authorities()?.and_then(|known| known.signer());
        let mut discovered = discover(&self.platform, controllers, authority).await?;
        self.check_home(&discovered.description)?;
        if authority.is_some() {
            let tls = Tls::anonymous(&self.home, &discovered.description.cluster, &self.platform)?;
            discovered.platform = self.platform.clone().with_tls(Some(&tls));
        }
        let mut request = Enroll { configless, ..Enroll::default() };
        if let Some(tls) = Tls::of_home(&self.home, Role::Node, &self.platform)? {
            request.renewed_node = tls.name().to_owned();
            // `muster_clients=mutual` needs the certificate. But one that is refused ends the connection.
            let as_node = self.platform.clone().with_tls(Some(&tls));
            if discovered.accepts(&as_node).await {
                discovered.platform = as_node;
            }
        }
        let is_node = !request.renewed_node.is_empty();
        let enrollment = self.enroll(&discovered, controllers, HostKeys::read_or_make(&self.home)?, request).await?;
        if is_node && enrollment.enrolled.node.is_empty() {
            return Err(JoinError::Refused(
                "the cluster refuses this node's certificate: join again with a token".to_owned(),
            ));
        }
        Ok(enrollment)
    }

    /// The authorities that this host knows.
    fn authorities(&self) -> Result<Option<TrustFile>, JoinError> {
        let path = self.home.authority(Role::Client);
        if !path.exists() {
            return Ok(None);
        }
        Ok(Some(TrustFile::read(&path, &self.home.owners(Role::Client))?))
    }

    /// Without an operator, a host never changes its cluster, and takes no authority but a successor of its own.
    fn check_home(&self, found: &ClusterDescription) -> Result<(), JoinError> {
        let Some(joined) = self.home.cluster() else { return Ok(()) };
        let known = self.authorities()?.and_then(|known| known.signer());
        let is_same = known.is_none_or(|key| found.uses_tls && Certificate::find(&found.authority, key).is_some());
        if joined == found.cluster && is_same {
            return Ok(());
        }
        Err(JoinError::JoinedAnother { cluster: joined, home: self.home.path().display().to_string() })
    }

    async fn enroll(
        &self,
        found: &Discovered,
        controllers: &[String],
        keys: HostKeys,
        request: Enroll,
    ) -> Result<Enrollment, JoinError> {
        let Discovered { description, platform, .. } = found;
        let ahead_s = ((platform.wall_ms)() as i64).saturating_sub(description.now_ms as i64) / 1000;
        let request = Enroll {
            name: self.name.clone(),
            node_key: keys.node.public().into_bytes().into(),
            controller_key: keys.controller.public().into_bytes().into(),
            ..request
        };
        let options = ClientOptions {
            cluster: description.cluster.clone(),
            controllers: controllers.to_vec(),
            host: rustix::system::uname().nodename().to_string_lossy().into_owned(),
            program: "muster".to_owned(),
            one_try: ONE_TRY,
            give_up: GIVE_UP,
        };
        let credentials = credentials(description, &self.keys);
        match Client::new(platform.clone(), credentials, options).call(request::Body::Enroll(request)).await {
            Ok(reply::Body::Enrolled(enrolled)) => {
                Ok(Enrollment { cluster: description.cluster.clone(), enrolled, keys, void_token: None })
            }
            Ok(_) => Err(JoinError::Refused("the answer is not one to this request".to_owned())),
            Err(why) if description.auth_type == "auth/slurm" => Err(explained_for_key(why, ahead_s)),
            Err(why) => Err(explained(why, ahead_s)),
        }
    }
}

impl Enrollment {
    /// Path and text of the files of the configuration in force.
    pub fn files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.enrolled.files.iter().flat_map(|files| &files.files).map(|file| (&file.path[..], &file.text[..]))
    }
}

/// The addresses of `--conf-server HOST[:PORT],…`, with Slurm's default port. As in slurm.conf, a host may be
/// `NAME(ADDRESS)`, and the first port of a range counts.
pub fn conf_servers(list: &str) -> Vec<String> {
    let address = |server: &str| {
        let first = |ports: &str| ports.split('-').next()?.parse::<u16>().ok();
        let with_port = server.rsplit_once(':').and_then(|(host, ports)| Some((host, first(ports)?)));
        let (host, port) = with_port.unwrap_or((server, 6817));
        let host = host.strip_suffix(')').and_then(|it| it.split_once('(')).map_or(host, |(_, address)| address);
        format!("{host}:{port}")
    };
    list.split(',').map(address).collect()
}

fn credentials(description: &ClusterDescription, keys: &KeyFiles) -> Arc<dyn Credentials> {
    if description.auth_type == "auth/slurm" {
        return Arc::new(KeyClient::new(&description.cluster, keys.clone(), false));
    }
    if description.auth_type == "auth/none" {
        return Arc::new(NoAuth::new(rustix::process::geteuid().as_raw(), rustix::process::getegid().as_raw()));
    }
    let socket = Some(Path::new(&description.munge_socket)).filter(|path| !path.as_os_str().is_empty());
    Arc::new(Munge::for_command(socket))
}

fn explained_for_key(why: CallError, ahead_s: i64) -> JoinError {
    match why {
        CallError::Credential(why) => JoinError::SlurmKey(why.to_string()),
        CallError::Refused(Failure { error: CREDENTIAL_INVALID, message, .. }) => JoinError::SlurmKey(message),
        CallError::Refused(Failure { error: CREDENTIAL_EXPIRED, message, .. }) => JoinError::Refused(message),
        why => explained(why, ahead_s),
    }
}

/// `ahead_s`: how far this host's clock is ahead of the controller's.
fn explained(why: CallError, ahead_s: i64) -> JoinError {
    match why {
        CallError::Credential(why) => JoinError::Munge(format!("{why}. Install munge on this host, and start it")),
        CallError::Refused(Failure { error: CREDENTIAL_INVALID, message, .. }) => JoinError::Munge(format!(
            "{message}. Copy /etc/munge/munge.key from a controller to this host, and restart munged"
        )),
        CallError::Refused(Failure { error: CREDENTIAL_EXPIRED, .. }) => {
            JoinError::Munge(format!("this host's clock differs from the controller's by {ahead_s:+} s. Set it"))
        }
        CallError::Refused(Failure { error: TOKEN_IS_VOID, message, .. }) => JoinError::TokenIsVoid(message),
        CallError::Refused(Failure { error: KEY_IS_REVOKED, message, .. }) => JoinError::KeyIsRevoked(message),
        CallError::Refused(failure) => JoinError::Refused(failure.message),
        CallError::Unreachable | CallError::Unknown(_) => JoinError::NoLeader,
    }
}
