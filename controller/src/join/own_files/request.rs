//! Asks the leader for a new version, as a command does. So the leader's checks and its audit apply.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use muster_channel::{CallError, Client, ClientOptions};
use muster_dialect::errno::SlurmError;
use muster_model::config::InForce;
use muster_proto::durable::ConfigRow;
use muster_proto::wire::request::Body;
use muster_proto::wire::{Failure, HostConfig, ListHostConfigs, Reconfigure, reply};
use tokio::time::sleep;

use super::edits::Obstacle;
use crate::context::ControllerContext;

/// Between two looks at a file. Unless a submit waits, it counts as completely written when two looks agree.
pub(super) const LOOK_EVERY: Duration = Duration::from_millis(500);
/// The leader may load scripts and ask other controllers before it answers.
const ONE_TRY: Duration = Duration::from_secs(20);
/// After this time the files and the version in force are read again.
const GIVE_UP: Duration = Duration::from_secs(30);

/// See the module.
pub(super) struct Requester {
    pub(super) controller: Arc<ControllerContext>,
}

/// What has become of a request that was not refused.
#[derive(PartialEq, Eq)]
pub(super) enum Sent {
    Done,
    /// No leader has answered, or another version has come in between.
    TryAgain,
}

impl Requester {
    /// The version in force. It waits for a leader, because this replica may lack later versions.
    pub(super) async fn in_force(&self) -> Arc<InForce> {
        loop {
            let member = self.controller.until_member().await;
            if member.local.replica.read_index().await.is_ok()
                && let Some(config) = member.config()
            {
                return config;
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// The version that this replica knows, without a wait.
    pub(super) fn known(&self) -> Option<Arc<InForce>> {
        self.controller.member()?.config()
    }

    /// The versions that the cluster keeps, oldest first.
    pub(super) async fn history(&self) -> Vec<ConfigRow> {
        self.controller.until_member().await.local.read(|cluster| cluster.configs.iter().cloned().collect())
    }

    pub(super) async fn send(&self, request: Reconfigure) -> Result<Sent, Obstacle> {
        let (base_version, why) = (request.base_version, request.why.clone());
        match self.client().await.call(Body::Reconfigure(request)).await {
            Ok(reply::Body::Done(done)) => {
                tracing::info!(version = done.version, "a new version is in force: {why}");
                for note in done.message.lines() {
                    tracing::warn!("{note}");
                }
                Ok(Sent::Done)
            }
            Err(CallError::Refused(failure)) if !failure.retry && self.in_force().await.version == base_version => {
                Err(Obstacle::Refused(cause_of(&failure)))
            }
            Ok(_) | Err(_) => {
                sleep(LOOK_EVERY).await;
                Ok(Sent::TryAgain)
            }
        }
    }

    /// What each controller says about its own files. `None`: it has not answered.
    pub(super) async fn files_of_controllers(&self) -> Vec<Option<HostConfig>> {
        let client = &self.client().await;
        let ask = |address: String| async move {
            match client.call_one(&address, Body::ListHostConfigs(ListHostConfigs { nodes: false })).await {
                Ok(reply::Body::HostConfigs(list)) => list.hosts.into_iter().next(),
                _ => None,
            }
        };
        join_all(client.controllers().iter().cloned().map(ask)).await
    }

    async fn client(&self) -> Client {
        let controller = &self.controller;
        let controllers = controller.until_member().await.local.read(|cluster| {
            cluster.replicas.iter().filter(|row| !row.retired).map(|row| row.client_address.clone()).collect()
        });
        let options = ClientOptions {
            cluster: controller.cluster().to_owned(),
            controllers,
            // The history knows files by their host and their path, and not by the name of a controller.
            host: nix::unistd::gethostname().unwrap_or_default().to_string_lossy().into_owned(),
            program: "muster-controller".to_owned(),
            one_try: ONE_TRY,
            give_up: GIVE_UP,
        };
        let client = Client::new(controller.platform.clone(), controller.credentials.clone(), options);
        client.with_names(controller.names.clone())
    }
}

/// The cause of a refusal, in one line.
fn cause_of(failure: &Failure) -> String {
    if failure.message.is_empty() {
        return SlurmError::new(failure.error).text();
    }
    failure.message.lines().map(str::trim).collect::<Vec<_>>().join("; ")
}
