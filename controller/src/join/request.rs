//! The request to join, which is sent to the leader: to be admitted, to report a new address or version, or to be
//! removed for a repair.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::{MESSAGE_BYTES_MAX, dial, seal};
use muster_dialect::errno;
use muster_model::cluster::Cluster;
use muster_proto::durable::StoreDamage;
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::{Claim, JoinCluster, Joined, NotLeader, Reply, Request, reply, request};
use prost::Message;
use tokio::time::timeout;

use crate::context::ControllerContext;
use crate::settings::VERSION;

/// Longest wait for the answer of one controller.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);
const CONNECT: Duration = Duration::from_secs(2);
/// Redirects that are followed in one round.
const REDIRECTS_MAX: usize = 4;

/// Sends the request, and logs refusals.
pub(super) struct JoinRequest {
    controller: Arc<ControllerContext>,
    /// The last refusal that was logged. The request may be repeated every second for days.
    logged: String,
    /// Whether a controller has refused the last request.
    was_refused: bool,
    damage: StoreDamage,
}

impl JoinRequest {
    pub(super) fn new(controller: Arc<ControllerContext>) -> Self {
        Self::for_repair(controller, StoreDamage::None)
    }

    pub(super) fn for_repair(controller: Arc<ControllerContext>, damage: StoreDamage) -> Self {
        Self { controller, logged: String::new(), was_refused: false, damage }
    }

    /// Why the last request was refused, if it was.
    pub(super) fn refusal(&self) -> Option<&str> {
        self.was_refused.then_some(&self.logged)
    }

    /// The answer of the first leader that is found. If the leader says that this program is too old, the controller ends: it cannot be
    /// admitted before it is upgraded.
    pub(super) async fn send(&mut self) -> Option<Joined> {
        self.was_refused = false;
        for address in self.addresses() {
            if let ControlFlow::Break(joined) = self.send_to(address).await {
                return joined;
            }
        }
        None
    }

    /// The client ports of the configured controllers, of the replicas that this one knows, and its own, because it may lead.
    fn addresses(&self) -> BTreeSet<String> {
        let controller = &self.controller;
        let mut found: BTreeSet<String> = controller.settings.controllers.iter().cloned().collect();
        found.insert(controller.client_address.clone());
        if let Some(member) = controller.member() {
            let known = |cluster: &Cluster| -> Vec<String> {
                cluster.replicas.iter().filter(|row| !row.retired).map(|row| row.client_address.clone()).collect()
            };
            found.extend(member.local.read(known));
        }
        found
    }

    /// Follows redirects from `address` on. Breaks with the answer, or with `None` if the controller ends.
    async fn send_to(&mut self, mut address: String) -> ControlFlow<Option<Joined>> {
        for _ in 0..REDIRECTS_MAX {
            let Some(answer) = timeout(ANSWER_WITHIN, self.ask(&address)).await.ok().flatten() else { break };
            match answer {
                reply::Body::Joined(joined) => return ControlFlow::Break(Some(joined)),
                reply::Body::NotLeader(NotLeader { leader_address, leader_name, .. }) if !leader_name.is_empty() => {
                    if !leader_address.is_empty() {
                        address = leader_address;
                    }
                    self.controller.names.learn(&address, &leader_name);
                }
                reply::Body::Failure(failure) if failure.error == errno::SLURM_PROTOCOL_VERSION_ERROR.code => {
                    let name = self.controller.name();
                    let why = failure.message;
                    self.controller.fail(format!(
                        "{why}: install the version of the other controllers on {name}, and start it again"
                    ));
                    return ControlFlow::Break(None);
                }
                reply::Body::Failure(failure) => {
                    self.was_refused = true;
                    if self.logged != failure.message {
                        tracing::warn!(address, why = failure.message, "not admitted");
                        self.logged = failure.message;
                    }
                    break;
                }
                _ => break,
            }
        }
        ControlFlow::Continue(())
    }

    async fn ask(&self, address: &str) -> Option<reply::Body> {
        let controller = &self.controller;
        let id = controller.platform.random.id().to_vec();
        let store = controller.store.borrow().clone();
        // The cluster and the generation that this store belongs to, or has to join.
        let bound_to = store.identity.as_ref().or(store.predecessor.as_ref());
        let predecessor = store.predecessor.as_ref().filter(|_| store.identity.is_none());
        let join = JoinCluster {
            damage: self.damage.into(),
            predecessor: predecessor.map_or(0, |old| old.replica),
            generation: bound_to.map_or(0, |identity| identity.generation),
            name: controller.name().to_owned(),
            address: controller.replica_address.clone(),
            store_id: store.id.to_vec().into(),
            client_address: controller.client_address.clone(),
            feature_level: controller.settings.feature_level(),
            version: VERSION.to_owned(),
        };
        let request = Request {
            request_id: id.clone().into(),
            host: controller.name().to_owned(),
            program: "muster-controller".to_owned(),
            release: VERSION.to_owned(),
            body: Some(request::Body::JoinCluster(join)),
            ..Request::default()
        };
        let cluster_id = bound_to.map(|identity| identity.cluster_id.to_vec().into());
        let claim = Claim {
            cluster: controller.cluster().to_owned(),
            // A member only asks its own cluster. Another one of the same name could admit it as a different replica.
            cluster_id: cluster_id.unwrap_or_default(),
            request_id: id.into(),
            audience: controller.names.audience(address),
            sender: format!("replica:{}", controller.name()),
            ..Claim::default()
        };
        let signed = match seal(&controller.credentials, request.encode_to_vec(), claim).await {
            Ok(signed) => signed,
            Err(why) => {
                tracing::warn!(%why, "cannot ask to be admitted");
                return None;
            }
        };
        let channel = dial(&controller.platform, address, CONNECT);
        let mut client = ControllerClient::new(channel).max_decoding_message_size(MESSAGE_BYTES_MAX);
        let reply: Reply = client.call(signed).await.ok()?.into_inner();
        reply.body
    }
}
