//! Keeps this controller's files as the state's `Trust` says, and reports their version and its key to the leader.
//!
//! The key of a new certificate authority (CA) is not in the log, so it is fetched from another controller.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::joining::{Installed, JoinError, install_trust, store_next_key};
use muster_channel::outside::Lane;
use muster_channel::tls::{Key, KeyId, TrustFile};
use muster_channel::{Client, ClientOptions, Home};
use muster_dialect::conf::Config;
use muster_proto::durable::{ReplicaRow, RestoreTrust, Trust, command};
use muster_proto::wire::{FetchAuthorityKey, ReportTrust, reply, request};

use crate::context::{ControllerContext, ReplicaContext};

static FILES: Lane = Lane::new("the controller's authorities", 1);
const ONE_TRY: Duration = Duration::from_secs(5);
/// After this time the state is read again, because it may name another key by then.
const GIVE_UP: Duration = Duration::from_secs(10);

/// Runs as long as the replica, if the cluster has a CA of its own.
pub(super) async fn follow_trust(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>) {
    let Some(home) = &controller.settings.home else { return };
    let follower = TrustFollower { controller: &controller, member: &member, home };
    let mut reported = None;
    let mut logged = String::new();
    loop {
        tokio::time::sleep(controller.settings.timers.look_again).await;
        if member.local.read(|cluster| !cluster.is_founded() || reported == Some(cluster.trust().version)) {
            continue;
        }
        let trust = member.local.read(|cluster| cluster.trust().clone());
        match follower.follow(&trust).await {
            Ok(true) => {
                reported = Some(trust.version);
                logged.clear();
            }
            Err(why) if why != logged => {
                tracing::warn!("cannot bring this controller's certificates up to date, and will try again: {why}");
                logged = why;
            }
            Ok(false) | Err(_) => {}
        }
    }
}

struct TrustFollower<'a> {
    controller: &'a ControllerContext,
    member: &'a ReplicaContext,
    home: &'a Home,
}

impl TrustFollower<'_> {
    /// Takes the next step. Returns whether the files have `trust`, and the leader knows it.
    async fn follow(&self, trust: &Trust) -> Result<bool, String> {
        match self.install(trust.clone()).await? {
            Installed::Completely => {
                // The handshake of this request also makes this process read the new files.
                let report = ReportTrust { replica: self.member.local.identity.replica, version: trust.version };
                self.ask(request::Body::ReportTrust(report)).await?;
                return Ok(true);
            }
            Installed::HasNewer(own) => self.restore(own, trust).await?,
            Installed::LacksSigningKey(_, own) if self.is_key_lost() => {
                self.restore(with_authorities_of(own, trust), trust).await?
            }
            Installed::LacksSigningKey(id, _) | Installed::WithoutNextKey(id) => self.fetch_key(id).await?,
        }
        Ok(false)
    }

    async fn install(&self, trust: Trust) -> Result<Installed, String> {
        let cluster = self.controller.cluster().to_owned();
        let addresses = self.controller.with_config(Config::controller_addresses);
        let now_s = (self.controller.platform.wall_ms)() / 1000;
        self.with_files(move |home| install_trust(home, &cluster, &trust, addresses, now_s)).await
    }

    async fn fetch_key(&self, id: KeyId) -> Result<(), String> {
        let answer = self.ask(request::Body::FetchAuthorityKey(FetchAuthorityKey { id: id.to_vec().into() })).await;
        let key = match answer.map_err(|why| format!("no controller hands over the key of the new CA: {why}"))? {
            reply::Body::AuthorityKey(key) => Key::parse(&key.pem),
            _ => None,
        };
        let key = key.filter(|key| key.public().id() == id).ok_or("the answer is not the key of the new CA")?;
        self.with_files(move |home| store_next_key(home, &key)).await
    }

    /// Whether no other controller has followed any version, as after a restore with an outdated copy of `pki`.
    fn is_key_lost(&self) -> bool {
        let own = self.member.local.identity.replica;
        self.controllers().iter().all(|row| row.replica == own || row.trust_version == 0)
    }

    /// Puts the leader's `own` files in place of a restored state. A follower is only behind, and waits for the log.
    async fn restore(&self, own: Trust, replaced: &Trust) -> Result<(), String> {
        if !self.member.leads() {
            return Ok(());
        }
        tracing::warn!(
            "the state does not have the CA or the revocations of this controller's files, and takes them over"
        );
        let command = RestoreTrust { trust: Some(own), replaced_version: replaced.version };
        let outcome = self.member.proposer.propose_as_leader(command::Body::RestoreTrust(command)).await;
        outcome.map(drop).map_err(|why| why.to_string())
    }

    async fn ask(&self, body: request::Body) -> Result<reply::Body, String> {
        let controller = self.controller;
        let options = ClientOptions {
            cluster: controller.cluster().to_owned(),
            controllers: self.controllers().into_iter().map(|row| row.client_address).collect(),
            host: controller.name().to_owned(),
            program: "muster-controller".to_owned(),
            one_try: ONE_TRY,
            give_up: GIVE_UP,
        };
        let client = Client::new(controller.platform.clone(), controller.credentials.clone(), options);
        client.with_names(controller.names.clone()).call(body).await.map_err(|why| why.to_string())
    }

    fn controllers(&self) -> Vec<ReplicaRow> {
        self.member.local.read(|cluster| cluster.replicas.iter().filter(|row| !row.retired).cloned().collect())
    }

    async fn with_files<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Home) -> Result<T, JoinError> + Send + 'static,
    ) -> Result<T, String> {
        let home = self.home.clone();
        let result = FILES.call(self.home.path().display().to_string(), Duration::MAX, move || work(&home)).await;
        result.map_err(|why| why.to_string())?.map_err(|why| why.to_string())
    }
}

/// The authorities of `file`, with the newer revocations of `state`.
fn with_authorities_of(file: TrustFile, state: &Trust) -> Trust {
    let authorities = file.authorities.into_iter().map(|it| it.der.into()).collect();
    Trust { authorities, revoked: state.revoked.clone(), ..file.trust }
}
