//! How this node introduces itself to a controller.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use muster_channel::{CredentialError, Credentials, Platform, ResumeKey, seal};
use muster_model::agent::{Agent, AgentOptions, AttemptRow};
use muster_proto::durable::{KnownAttempt, RegisterNode};
use muster_proto::wire::{Claim, Hello, Registered, from_node};
use prost::Message;
use tokio::sync::watch;
use tracing::warn;

use super::config_changes::change_config;
use super::config_copy::ConfigCopy;
use crate::settings::{ConfigFollower, ConfigVersion, Settings};
use crate::supervisors::Steps;

/// How long the session waits for a new version to be in force. No heartbeat leaves during that time.
const CONFIG_WAIT_MAX: Duration = Duration::from_secs(3);

/// Everything that a Hello is made of.
pub(crate) struct Introduction {
    pub(crate) settings: Arc<Settings>,
    pub(crate) platform: Platform,
    pub(crate) credentials: Arc<dyn Credentials>,
    pub(crate) agent: Arc<Mutex<Agent>>,
    /// Where this node's API listens.
    pub(crate) address: String,
    pub(crate) start_ms: u64,
    pub(crate) config_copy: ConfigCopy,
    pub(crate) steps: Arc<dyn Steps>,
    /// Whether the journal has the agent's lease.
    pub(crate) is_lease_stored: watch::Receiver<bool>,
    /// Whether it has the agent's witnesses.
    pub(crate) are_witnesses_stored: watch::Receiver<bool>,
    pub(crate) resume_key: ResumeKey,
    /// The generation of the cluster in which this process was last registered.
    pub(crate) registered_generation: Mutex<Option<u64>>,
    /// The Hellos that this process has made.
    pub(crate) hellos: AtomicU64,
}

impl Introduction {
    /// A Hello with a credential for the controller at `address`.
    pub(super) async fn hello(&self, address: &str) -> Result<from_node::Body, CredentialError> {
        let hello = self.content().await;
        let claim = self.claim(address, hello.cluster_id.clone());
        let signed = seal(&self.credentials, hello.encode_to_vec(), claim).await?;
        Ok(from_node::Body::Hello(signed))
    }

    /// A Hello without a credential, to be signed with `resume_key`.
    pub(super) async fn resumption(&self) -> Bytes {
        self.content().await.encode_to_vec().into()
    }

    /// Whether a report waits for a leader.
    pub(super) fn has_news(&self) -> bool {
        self.agent.lock().expect("no holder of this lock panics").has_news()
    }

    pub(super) fn note_registration(&self, registered: &Registered) {
        let generation = registered.fencing_token.as_ref().map(|token| token.generation);
        *self.registered_generation.lock().expect("no holder of this lock panics") = generation;
    }

    /// Takes the files out of a registration, if there are any. They are put in force on this node, and stored.
    pub(super) async fn take_config(&self, registered: &mut Registered) {
        if let (Some(follower), Some(newer)) = (self.settings.config_follower.clone(), ConfigVersion::of(registered)) {
            let version = newer.number;
            let applying = muster_channel::spawn(self.change_config(follower.source(), move || follower.apply(&newer)));
            if tokio::time::timeout(CONFIG_WAIT_MAX, applying).await.is_err() {
                warn!(
                    "version {version} waits for a file or the name service: jobs start with the previous one meanwhile"
                );
            }
        }
        self.config_copy.update(registered, |work| self.steps.use_spool(work));
    }

    /// Puts the local parts of this host's own files in force.
    pub(super) fn read_own_files_again(&self, follower: Arc<dyn ConfigFollower>) -> BoxFuture<'static, ()> {
        self.change_config(follower.source(), move || follower.read_again())
    }

    fn change_config(
        &self,
        source: String,
        change: impl FnOnce() -> Option<AgentOptions> + Clone + Send + 'static,
    ) -> BoxFuture<'static, ()> {
        let agent = self.agent.clone();
        Box::pin(async move {
            if let Some(options) = change_config(source, change).await {
                agent.lock().expect("no holder of this lock panics").set_options(options);
            }
        })
    }

    async fn content(&self) -> Hello {
        // The leader relies on the lease and the witnesses that a Hello names, also after a restart of this daemon.
        if self.is_lease_stored.clone().wait_for(|is_stored| *is_stored).await.is_err() {
            // The daemon ends.
            return std::future::pending().await;
        }
        let settings = &self.settings;
        let (newest, attempts, lease_ms, takes_any_lease, witnesses) = {
            let agent = self.agent.lock().expect("no holder of this lock panics");
            let attempts = agent.attempts().map(|row| known_attempt(&agent, row)).collect();
            (agent.newest().clone(), attempts, agent.lease_to_say_ms(), agent.takes_any_lease(), agent.witnesses())
        };
        // If a Hello names no witnesses, the cluster keeps both the old and the new ones on record.
        let witnesses = if *self.are_witnesses_stored.borrow() { witnesses } else { None };
        let stored_config = self.config_copy.version();
        let later_address = settings.config_follower.as_ref().and_then(|follower| follower.later_address());
        let registration = RegisterNode {
            name: settings.node_name.clone(),
            dynamic_keys: settings.dynamic_keys.clone(),
            extra: settings.labels.extra.clone(),
            instance_id: settings.labels.instance_id.clone(),
            instance_type: settings.labels.instance_type.clone(),
            machine: settings.machine.clone().into(),
            boot_id: settings.boot_id.clone(),
            spool_id: settings.spool_id.clone().into(),
            hardware: Some(settings.present_hardware()),
            version: settings.version.clone(),
            boot_ms: settings.boot_ms,
            start_ms: self.start_ms,
            address: later_address.unwrap_or_else(|| self.address.clone()),
            journal_complete: settings.journal_complete,
            attempts,
            lease_ms,
            takes_any_lease,
            witnesses,
            resume_key: Bytes::copy_from_slice(self.resume_key.public()),
            // The leader sets the other fields.
            ..RegisterNode::default()
        };
        Hello {
            registration: Some(registration),
            cluster: settings.cluster.clone(),
            cluster_id: newest.cluster_id.clone(),
            newest: Some(newest),
            conf_hash: settings.config_follower.as_ref().map_or(0, |follower| follower.conf_hash()),
            stored_config,
            registered_generation: *self.registered_generation.lock().expect("no holder of this lock panics"),
            feature_level: muster_model::cluster::FEATURE_LEVEL_MAX,
            number: self.hellos.fetch_add(1, Ordering::Relaxed) + 1,
        }
    }

    fn claim(&self, address: &str, cluster_id: Bytes) -> Claim {
        Claim {
            cluster: self.settings.cluster.clone(),
            cluster_id,
            request_id: self.platform.random.id().to_vec().into(),
            audience: self.settings.names.audience(address),
            sender: format!("node:{}", self.settings.node_name),
            ..Claim::default()
        }
    }
}

/// A frozen attempt has not outlived its lease.
fn known_attempt(agent: &Agent, row: &AttemptRow) -> KnownAttempt {
    let stands_still = agent.is_frozen(row) && row.obeys_lease();
    KnownAttempt { sluid: row.sluid, attempt: row.attempt, lives: row.may_live() && !stands_still }
}
