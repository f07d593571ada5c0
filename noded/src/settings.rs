//! The settings of a node daemon.

use std::sync::Arc;

use muster_channel::{BoxFuture, Names, WallClock};
use muster_dialect::conf::NodeKeys;
use muster_model::agent::AgentOptions;
use muster_model::energy::Sample;
use muster_proto::durable::{ConfigFiles, Hardware};
use muster_proto::wire::{HostConfig, Registered};
use tokio::sync::watch;

use crate::journal::JournalStore;

/// A version of the cluster's configuration, as a leader hands it over.
#[derive(Clone, Debug)]
pub struct ConfigVersion {
    /// Counts from 1.
    pub number: u64,
    /// Without secrets.
    pub files: ConfigFiles,
    /// Whether keys that the files do not set have Slurm's defaults. At feature level 14, not every cluster has them.
    pub has_slurms_defaults: bool,
}

impl ConfigVersion {
    /// `None` if the answer has no files.
    pub(crate) fn of(registered: &Registered) -> Option<Self> {
        let files = registered.config.clone()?;
        Some(Self { number: registered.config_version, files, has_slurms_defaults: registered.has_slurms_defaults })
    }
}

/// The part of the daemon that knows what a configuration means for this host.
pub trait ConfigFollower: Send + Sync {
    /// Applies a version that the leader has handed over, before any order that follows it. Returns the new options of
    /// the agent; `None`: the version cannot be used here, and nothing has changed.
    ///
    /// Blocks: it reads the host's own files.
    fn apply(&self, version: &ConfigVersion) -> Option<AgentOptions>;
    /// Takes the local parts of the host's own files again. The version stays.
    ///
    /// Blocks: it reads these files.
    fn read_again(&self) -> Option<AgentOptions>;
    /// `host:port` of every controller of the version that this node uses.
    fn controllers(&self) -> Vec<String>;
    /// The hardware of this node. Some of it may appear after the start.
    fn hardware(&self) -> watch::Receiver<Hardware>;
    /// `host:port` of this node, if its name has got another address since the start.
    fn later_address(&self) -> Option<String>;
    /// The uid of `SlurmUser`, as soon as the name service has known it.
    fn slurm_uid(&self) -> Option<u32>;
    /// The path of this host's own slurm.conf.
    fn source(&self) -> String;
    /// The fingerprint of this host's own slurm.conf, as it was read last; 0: it has none.
    fn conf_hash(&self) -> u64;
    /// Reads this host's own files and describes them.
    ///
    /// Blocks: their file system may hang.
    fn describe(&self) -> HostConfig;
}

/// The node's meters of energy and temperature.
pub trait Meters: Send + Sync {
    /// Returns when the next periodic samples are due.
    fn due(&self) -> BoxFuture<'_, ()>;
    /// Reads all meters. `None`: that is not possible now.
    fn read(&self) -> BoxFuture<'_, Option<Samples>>;
    /// The configured CPUs of the node, of which jobs have their shares.
    fn node_cpus(&self) -> u32;
    /// Where the node's ledger of energy is stored.
    fn store(&self) -> Arc<dyn JournalStore>;
}

/// What the meters that work show at one moment.
pub struct Samples {
    /// Changes when other kinds of meters are configured.
    pub kinds: String,
    /// The meters of energy.
    pub meters: Vec<Sample>,
    /// Celsius.
    pub inlet_millidegrees: Option<i32>,
}

/// What the command line says about the node. `None`: the cluster keeps what it has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeLabels {
    /// `--extra`.
    pub extra: Option<String>,
    /// `--instance-id`.
    pub instance_id: Option<String>,
    /// `--instance-type`.
    pub instance_type: Option<String>,
}

/// They do not change while it runs.
#[derive(Clone)]
pub struct Settings {
    /// `ClusterName`.
    pub cluster: String,
    /// `NodeName`.
    pub node_name: String,
    /// `-Z`: the line with which the cluster creates this node. Empty: it must exist.
    pub dynamic_keys: NodeKeys,
    /// They are set when the daemon starts.
    pub labels: NodeLabels,
    /// `host:port` of every controller, when the daemon starts. See [`Settings::controllers_in_force`].
    pub controllers: Vec<String>,
    /// Names of the controllers, as far as they are known.
    pub names: Names,
    /// `host:port` of this node's API. Port 0 means any free port.
    pub listen: String,
    /// The address for others, if it differs from `listen`.
    pub advertise: Option<String>,
    /// Hash of node key and machine id: 32 bytes.
    pub machine: Vec<u8>,
    /// The kernel's id of this boot.
    pub boot_id: String,
    /// 16 random bytes made with the spool.
    pub spool_id: Vec<u8>,
    /// The journal has everything since the machine booted.
    pub journal_complete: bool,
    /// The hardware that was found at the start. See [`Settings::present_hardware`].
    pub hardware: Hardware,
    /// When the kernel booted, by the wall clock.
    pub boot_ms: u64,
    /// Version of this program.
    pub version: String,
    /// Puts the versions of the configuration in force on this node. `None`: they are only stored.
    pub config_follower: Option<Arc<dyn ConfigFollower>>,
    /// `None`: nothing is measured, whatever the configuration says.
    pub meters: Option<Arc<dyn Meters>>,
    /// Time limits and kill waits.
    pub agent: AgentOptions,
    /// Where the copy of the cluster's configuration is stored.
    pub config_store: Arc<dyn JournalStore>,
    /// Users who may attach to every step: root and SlurmUser.
    pub admins: Vec<u32>,
    /// The boot-time clock, milliseconds. It continues when this daemon restarts.
    pub boot_clock_ms: WallClock,
    /// Whether it checks munged and its own health. Nodes of a benchmark share one munged, and do not.
    pub checks_health: bool,
}

impl Settings {
    /// Whether this is one of the `admins`, or a `SlurmUser` that was unknown at the start.
    pub(crate) fn is_admin(&self, uid: u32) -> bool {
        self.admins.contains(&uid) || self.config_follower.as_ref().is_some_and(|it| it.slurm_uid() == Some(uid))
    }

    /// The hardware that the node has now.
    pub(crate) fn present_hardware(&self) -> Hardware {
        match &self.config_follower {
            Some(follower) => follower.hardware().borrow().clone(),
            None => self.hardware.clone(),
        }
    }

    /// `host:port` of every controller of the configuration in force.
    pub fn controllers_in_force(&self) -> Vec<String> {
        match &self.config_follower {
            Some(follower) => follower.controllers(),
            None => self.controllers.clone(),
        }
    }
}
