//! The settings with which a controller starts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use muster_dialect::timing::HEARTBEAT_MS_MAX;
use muster_model::cluster::FEATURE_LEVEL_MAX;
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::Need;
use muster_raft_store::StoreKind;
use tokio::runtime::Handle;

use crate::services::fence_agents::FenceAgents;
use crate::services::mail::Mailer;

/// The version of this program.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Reads this host's own configuration files, for `muster config drift`. The errors are for the user, one on each line.
pub type ReadFiles = Arc<dyn Fn() -> Result<ConfigFiles, String> + Send + Sync>;

/// Everything that tests and the simulation vary is here or in [`muster_channel::Platform`].
#[derive(Clone)]
pub struct Settings {
    /// Which `SlurmctldHost` line this controller is.
    pub name: String,
    /// `host:port` of the client port. Port 0 means any free one.
    pub client_listen: String,
    /// `host:port` of the Raft port.
    pub replica_listen: String,
    /// The host name or address that others use for both ports. `None`: the address that it listens on.
    pub advertise: Option<String>,
    /// Where log, vote and rows are stored.
    pub store: StoreKind,
    /// The files that this controller starts with. Used until the cluster's configuration is known, and by `muster init`.
    pub files: ConfigFiles,
    /// Reads the host's own files. It may block.
    pub read_files: ReadFiles,
    /// Client ports of the other controllers, `host:port`. A controller with an empty store asks them to be admitted.
    pub controllers: Vec<String>,
    /// Raft ports of the other controllers by name, `host:port`. One is tried if the address in the log does not answer.
    pub replica_addresses: BTreeMap<String, String>,
    /// Runs `MailProg`.
    pub mailer: Arc<dyn Mailer>,
    /// Runs the other programs of the site.
    pub programs: Arc<dyn crate::services::program::Programs>,
    /// Calls fence agents.
    pub fence_agents: Arc<dyn FenceAgents>,
    /// Where the key of the cluster's own authority is. `None`: the cluster has none.
    pub home: Option<muster_channel::Home>,
    /// The user that this process runs as.
    pub own_uid: u32,
    /// Raft's timers, and those of this crate.
    pub timers: Timers,
    /// The runtime of Raft. `None`: the one that starts the controller.
    pub raft_runtime: Option<Handle>,
    /// The runtime that builds listings and estimates. `None`: that of requests.
    pub listing_runtime: Option<Handle>,
    /// The same for listings that read the history from the disk, so that they cannot delay the other listings.
    pub history_runtime: Option<Handle>,
    /// The runtime of the scheduler, whose cycles can take seconds. `None`: that of requests.
    pub scheduler_runtime: Option<Handle>,
    /// Seed for election time-outs, for the simulation.
    pub random_seed: Option<u64>,
    /// After so many entries, rows are flushed and the log before them is purged. A part of it is kept for followers that were briefly
    /// disconnected. `None`: raft-store's default.
    pub snapshot_every: Option<u64>,
    /// The newest feature level that this program supports. `None`: its own. Tests of rolling upgrades set an older one.
    pub feature_level_max: Option<u32>,
    /// Tries a new version before it is proposed. `None`: nothing is tried.
    pub try_start: Option<TryStart>,
    /// `None`: this controller uses the settings of authentication and TLS that its configuration has.
    pub fallback: Option<Fallback>,
    /// It runs for `muster inside`.
    pub is_inside: bool,
    /// This host has had a store. An empty directory then means that its disk is missing.
    pub had_store: bool,
}

/// Checks that this controller could start with the files of a version. It may block. The error is for the operator.
pub type TryStart = Arc<dyn Fn(&ConfigFiles) -> Result<(), String> + Send + Sync>;

/// The controller runs with the authentication and TLS of its last start, because it cannot use those of its stored version.
#[derive(Clone)]
pub struct Fallback {
    /// The cause, and what to do.
    pub why: String,
    /// What the controller lacks, if the stored version may ask for more protection. It then serves no user.
    pub lacks: Option<Need>,
    /// Whether the files of a version ask for the settings that are used.
    pub is_ended_by: Arc<dyn Fn(&ConfigFiles) -> bool + Send + Sync>,
}

impl Settings {
    /// The newest feature level that this program supports.
    pub(crate) fn feature_level(&self) -> u32 {
        self.feature_level_max.unwrap_or(FEATURE_LEVEL_MAX)
    }

    /// The runtime for work that takes long and may wait.
    pub(crate) fn listing_handle(&self) -> Handle {
        self.listing_runtime.clone().unwrap_or_else(Handle::current)
    }

    pub(crate) fn history_handle(&self) -> Handle {
        self.history_runtime.clone().unwrap_or_else(Handle::current)
    }

    pub(crate) fn scheduler_handle(&self) -> Handle {
        self.scheduler_runtime.clone().unwrap_or_else(Handle::current)
    }
}

/// The address that others use for a port: the advertised host, if there is one, and the port of `listening` (`host:port`).
pub fn advertised_address(host: Option<&str>, listening: &str) -> String {
    match (host, listening.rsplit_once(':')) {
        (Some(host), Some((_, port))) => format!("{host}:{port}"),
        _ => listening.to_owned(),
    }
}

/// Timers of requests and duties. Those of Raft are in `raft`.
#[derive(Clone, Debug)]
pub struct Timers {
    /// Of Raft.
    pub raft: muster_raft_store::Timers,
    /// Pause between two heartbeats of a node.
    pub heartbeat: Duration,
    /// A duty checks its work at least this often, even without events.
    pub look_again: Duration,
    /// Pause between two rounds of probes of the nodes' ports. A port that has failed is probed in each.
    pub port_round: Duration,
    /// Pause between two requests of a controller that wants to be admitted.
    pub ask_to_join: Duration,
    /// Pause between two rounds of health checks. An unhealthy leader hands over after several failed rounds: five to
    /// ten seconds.
    pub health_check: Duration,
    /// A clock that has jumped ahead must keep its new time for so long before cluster time follows it.
    pub clock_jump: Duration,
    /// Running jobs are charged this often, whatever `PriorityCalcPeriod` says. For simulated runs of less than a minute.
    pub advance_usage: Option<Duration>,
    /// Shortest pause between two scheduling cycles.
    pub schedule_rest: Duration,
}

impl Default for Timers {
    fn default() -> Self {
        Self {
            raft: muster_raft_store::Timers::default(),
            heartbeat: Duration::from_millis(u64::from(HEARTBEAT_MS_MAX)),
            look_again: Duration::from_secs(1),
            port_round: Duration::from_secs(10),
            ask_to_join: Duration::from_secs(1),
            clock_jump: Duration::from_secs(10 * 60),
            advance_usage: None,
            health_check: Duration::from_secs(1),
            schedule_rest: Duration::from_millis(2),
        }
    }
}
