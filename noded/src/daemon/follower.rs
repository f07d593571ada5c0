//! Keeps this node on the version of the configuration that is in force.
//!
//! The host's own files lead to the spool and to the controllers. They decide the rest only until a leader has handed
//! over a version. [`muster_dialect::conf::on_host`] says which of their parts stay local.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use anyhow::{Result, bail};
use muster_channel::Home;
use muster_channel::outside::Lane;
use muster_dialect::conf::{Diagnostic, MAIN_FILE, Parsed, Severity, file_name, local_files, on_host};
use muster_model::agent::AgentOptions;
use muster_noded::devices::DeviceSearch;
use muster_noded::meters::MeterSettings;
use muster_noded::spool::Spool;
use muster_noded::supervisors::Supervisors;
use muster_noded::{ConfigFollower, ConfigVersion, NodePlugins, stored_config};
use muster_proto::durable::Hardware;
use muster_proto::wire::HostConfig;
use tokio::sync::{Notify, watch};
use tracing::{error, info, warn};

use super::configuration::{Configuration, config_store, host_name, read_own_files};
use super::flags::Flags;
use super::{log, trials};

/// Between two looks at plugstack.conf.
const PLUGSTACK_PAUSE: Duration = Duration::from_secs(1);
/// After this time the next look begins, because a new version may name another file.
const PLUGSTACK_READ_MAX: Duration = Duration::from_secs(30);

static PLUGSTACK: Lane = Lane::new("PlugStackConfig", 8);

/// This host's own files, as the daemon has found them at its start.
pub(super) struct OwnFiles {
    parsed: Parsed,
    /// What they say alone.
    pub(super) configuration: Configuration,
}

impl OwnFiles {
    /// Errors in the files end the daemon only if its spool has no version.
    ///
    /// Blocks: it reads the files.
    pub(super) fn read(path: &Path, flags: &Flags) -> Result<Self> {
        let parsed = read_own_files(path);
        let configuration = Configuration::of_own_files(&parsed, path, flags)?;
        if parsed.config.is_none() && !Spool::config_in(&configuration.spool).exists() {
            bail!("{}", parsed.errors().join("\n"));
        }
        Ok(Self { parsed, configuration })
    }

    /// The settings to start with: those of the stored version, if there is one that can be used.
    pub(super) fn start_with(self, spool: &Spool, flags: &Flags) -> Result<(Configuration, Progress)> {
        let Self { parsed, configuration: mut own } = self;
        let (has_errors, errors_found) = (parsed.config.is_none(), parsed.errors());
        let parsed = if is_copy(&own.path) { Parsed::NONE } else { parsed };
        let mut progress = Progress { conf_hash: conf_hash(&parsed), ..Progress::default() };
        progress.handed_over = stored_config(&*config_store(&spool.config())).filter(|_| !flags.clean_start);
        if let Some(handed_over) = &progress.handed_over {
            let version = handed_over.number;
            match own.at_start(handed_over, &parsed, flags) {
                Ok(mut stored) => {
                    stored.warnings.extend(errors(&parsed, &stored));
                    progress.version = version;
                    return Ok((stored, progress));
                }
                Err(why) => own.warnings.push(format!("the stored version {version} cannot be used: {why:#}")),
            }
        }
        if has_errors {
            bail!("{}", errors_found.join("\n"));
        }
        Ok((own, progress))
    }
}

/// How far the daemon has followed the cluster.
#[derive(Default)]
pub(super) struct Progress {
    /// The newest version that it knows.
    handed_over: Option<ConfigVersion>,
    /// The version that it uses; 0: its own files.
    version: u64,
    needs_restart: Vec<&'static str>,
    conf_hash: u64,
}

/// See the module.
pub(super) struct Follower {
    started: Configuration,
    flags: Flags,
    supervisors: Supervisors,
    progress: Mutex<Progress>,
    /// For [`NodePlugins::daemon_loop`].
    pub(super) plugins: watch::Sender<Option<NodePlugins>>,
    pub(super) meters: watch::Sender<MeterSettings>,
    /// `host:port` of every controller.
    pub(super) controllers: watch::Sender<Vec<String>>,
    pub(super) slurm_uid: watch::Sender<Option<u32>>,
    pub(super) later_address: watch::Sender<Option<String>>,
    /// It changes only in the lane of the configuration.
    pub(super) search: watch::Sender<DeviceSearch>,
    /// Set when the agent has started.
    pub(super) job_check: OnceLock<Box<dyn Fn() -> bool + Send + Sync>>,
}

impl Follower {
    pub(super) fn new(
        started: Configuration,
        progress: Progress,
        flags: Flags,
        supervisors: Supervisors,
        search: DeviceSearch,
    ) -> Self {
        let plugins = watch::Sender::new(Some(started.plugins()));
        let meters = watch::Sender::new(started.meters());
        let controllers = watch::Sender::new(started.controllers(&flags));
        Self {
            started,
            flags,
            supervisors,
            plugins,
            meters,
            controllers,
            slurm_uid: watch::Sender::default(),
            later_address: watch::Sender::default(),
            search: watch::Sender::new(search),
            job_check: OnceLock::new(),
            progress: Mutex::new(progress),
        }
    }

    /// Tells when the list of plug-ins changes. This host's own files may change without a new version.
    pub(super) async fn plugstack_loop(self: Arc<Self>, changed: Arc<Notify>) {
        let mut known: Option<Vec<muster_spank::Entry>> = None;
        loop {
            let Some(NodePlugins { plugstack, .. }) = self.plugins.borrow().clone() else { return };
            let read =
                PLUGSTACK.call(plugstack.path.clone(), PLUGSTACK_READ_MAX, move || plugstack.entries(&mut drop)).await;
            if let Ok(Ok(entries)) = read {
                if known.is_some_and(|known| known != entries) {
                    changed.notify_one();
                }
                known = Some(entries);
            }
            tokio::time::sleep(PLUGSTACK_PAUSE).await;
        }
    }

    /// Steps get the devices first, because the cluster gives them out as soon as the node has registered again.
    ///
    /// Blocks: it writes to the spool.
    pub(super) fn set_search(&self, search: DeviceSearch) {
        let devices = search.devices().clone();
        if devices != *self.search.borrow().devices() {
            search.record();
            self.supervisors.set_devices(devices.clone());
        }
        self.search.send_replace(search);
        if devices.present != self.started.hardware.borrow().gres {
            info!("the devices of this node have changed, so it registers again");
            self.started.hardware.send_modify(|hardware| hardware.gres = devices.present);
        }
    }

    pub(super) fn has_jobs(&self) -> bool {
        self.job_check.get().is_none_or(|has_jobs| has_jobs())
    }

    /// The previous devices may include one that the new lines were meant to take out.
    ///
    /// Blocks: it writes to the spool.
    fn withdraw_devices_of_bad_lines(&self, version: &ConfigVersion, own: &Parsed) {
        let is_of_gres =
            |found: &Diagnostic| found.severity == Severity::Error && file_name(&found.file) == "gres.conf";
        let search = self.search.borrow().clone();
        if on_host(&version.files.texts(), own).diagnostics.iter().any(is_of_gres)
            && let Some(search) = search.without_lines()
        {
            self.set_search(search);
        }
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ConfigFollower for Follower {
    fn apply(&self, handed_over: &ConfigVersion) -> Option<AgentOptions> {
        let version = handed_over.number;
        // First, because the copy may be this host's own files.
        super::joined::update_copy(&self.started.config.cluster_name, &handed_over.files);
        let own = own_files(&self.started.path);
        // The session takes this lock too, so it is never held while a file is read.
        self.progress().handed_over = Some(handed_over.clone());
        self.progress().conf_hash = conf_hash(&own);
        let newer = self.started.under(handed_over, &own, &self.flags);
        let newer = newer.inspect_err(|why| error!("version {version} cannot be used here: {why:#}"));
        let Ok(newer) = newer else {
            // May wait: this runs in the lane of the configuration.
            self.withdraw_devices_of_bad_lines(handed_over, &own);
            return None;
        };
        newer.warnings.iter().chain(&errors(&own, &newer)).for_each(|line| warn!("{line}"));
        log::reconfigure(&newer.config);
        self.controllers.send_replace(newer.controllers(&self.flags));
        let search = self.search.borrow().clone();
        self.supervisors.reconfigure(newer.step_settings(search.devices().clone()));
        // May wait: this runs in the lane of the configuration.
        if let Some(mut search) = search.under(&newer.config, &newer.node, self.has_jobs()) {
            if !search.lacks_detection() {
                self.set_search(search.clone());
            }
            // May wait: as above.
            search.refresh(|| self.has_jobs());
            self.set_search(search);
        }
        self.plugins.send_replace(Some(newer.plugins()));
        let meters = newer.meters();
        // May wait: this runs in the lane of the configuration.
        trials::configure(&newer, &meters);
        self.meters.send_replace(meters);
        let needs_restart = self.started.needs_restart(&newer, &self.flags);
        let keys = needs_restart.join(", ");
        self.progress().needs_restart = needs_restart;
        self.progress().version = version;
        info!("reconfigured; version {version} applies to jobs and steps that start from now on");
        if !keys.is_empty() {
            warn!("these changes need a restart of this daemon, during which steps continue: {keys}");
        }
        Some(newer.agent_options())
    }

    fn read_again(&self) -> Option<AgentOptions> {
        let version = self.progress().handed_over.clone()?;
        self.apply(&version)
    }

    fn controllers(&self) -> Vec<String> {
        self.controllers.borrow().clone()
    }

    fn hardware(&self) -> watch::Receiver<Hardware> {
        self.started.hardware.subscribe()
    }

    fn later_address(&self) -> Option<String> {
        self.later_address.borrow().clone()
    }

    fn slurm_uid(&self) -> Option<u32> {
        *self.slurm_uid.borrow()
    }

    fn source(&self) -> String {
        self.started.path.display().to_string()
    }

    fn conf_hash(&self) -> u64 {
        self.progress().conf_hash
    }

    fn describe(&self) -> HostConfig {
        let own = own_files(&self.started.path);
        let mut progress = self.progress();
        progress.conf_hash = conf_hash(&own);
        let version = progress.handed_over.as_ref().map(|version| version.files.texts()).unwrap_or_default();
        HostConfig {
            local_files: local_files(&version, &own),
            name: self.started.node.name.clone(),
            source: format!("{}:{}", host_name(), self.started.path.display()),
            fingerprints: own.fingerprints(),
            error: own.errors().into_iter().next().unwrap_or_default(),
            version: progress.version,
            needs_restart: progress.needs_restart.iter().map(ToString::to_string).collect(),
            edited_files: Vec::new(),
        }
    }
}

/// What `muster join` and `--conf-server` store is a copy of a version, and has nothing local.
pub(super) fn is_copy(path: &Path) -> bool {
    path == Home::of_host().conf_copy()
}

fn own_files(path: &Path) -> Parsed {
    if is_copy(path) { Parsed::NONE } else { read_own_files(path) }
}

fn conf_hash(own: &Parsed) -> u64 {
    own.fingerprints().remove(MAIN_FILE).unwrap_or_default()
}

/// Lines for the log, if the host's own files have errors.
fn errors(own: &Parsed, used: &Configuration) -> Vec<String> {
    let mut lines = own.errors();
    if !lines.is_empty() {
        lines.push(format!("{} has errors: this node uses the stored version {}", used.path.display(), used.version));
    }
    lines
}
