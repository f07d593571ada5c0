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

use crate::context::{ControllerContext, ReplicaContext};

/// Between two looks at a file. It counts as completely written when two looks agree.
pub(super) const LOOK_EVERY: Duration = Duration::from_millis(500);
/// The leader may load scripts and ask other controllers before it answers.
const ONE_TRY: Duration = Duration::from_secs(20);
/// After this time the files and the version in force are read again.
const GIVE_UP: Duration = Duration::from_secs(30);

/// See the module.
pub(super) struct Requester {
    pub(super) controller: Arc<ControllerContext>,
    pub(super) member: Arc<ReplicaContext>,
}

/// Why a request has made no version.
pub(super) enum NotApplied {
    /// No leader has answered, or another version has come in between.
    TryAgain,
    Refused(Failure),
}

impl Requester {
    /// The version in force. It waits for a leader, because this replica may lack later versions.
    pub(super) async fn in_force(&self) -> Arc<InForce> {
        loop {
            if self.member.local.replica.read_index().await.is_ok()
                && let Some(config) = self.member.config()
            {
                return config;
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// The versions that the cluster keeps, oldest first.
    pub(super) fn history(&self) -> Vec<ConfigRow> {
        self.member.local.read(|cluster| cluster.configs.iter().cloned().collect())
    }

    pub(super) async fn send(&self, request: Reconfigure) -> Result<(), NotApplied> {
        let (base_version, source) = (request.base_version, request.source.clone());
        match self.client().call(Body::Reconfigure(request)).await {
            Ok(reply::Body::Done(done)) => {
                tracing::info!(version = done.version, "{source} has changed, and is in force now");
                for note in done.message.lines() {
                    tracing::warn!("{note}");
                }
                Ok(())
            }
            Err(CallError::Refused(failure)) if !failure.retry && self.in_force().await.version == base_version => {
                Err(NotApplied::Refused(failure))
            }
            Ok(_) | Err(_) => Err(NotApplied::TryAgain),
        }
    }

    /// What the controllers and nodes that answer say about their own files.
    pub(super) async fn host_configs(&self) -> Vec<HostConfig> {
        let client = self.client();
        let question = |nodes| Body::ListHostConfigs(ListHostConfigs { nodes });
        let mut answers = join_all(client.controllers().iter().map(|at| client.call_one(at, question(false)))).await;
        answers.push(client.call(question(true)).await);
        let mut hosts = Vec::new();
        for answer in answers {
            if let Ok(reply::Body::HostConfigs(list)) = answer {
                hosts.extend(list.hosts);
            }
        }
        hosts
    }

    fn client(&self) -> Client {
        let controller = &self.controller;
        let controllers = self.member.local.read(|cluster| {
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
pub(super) fn cause_of(failure: &Failure) -> String {
    if failure.message.is_empty() {
        return SlurmError::new(failure.error).text();
    }
    failure.message.lines().map(str::trim).collect::<Vec<_>>().join("; ")
}
