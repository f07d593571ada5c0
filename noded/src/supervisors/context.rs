//! Data that all supervisors of this node share: spool, settings, lease, and the receivers of their results.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock, RwLock};
use std::time::Duration;

use muster_model::agent::{AttemptKey, Input, StepKey};
use tracing::{error, warn};

use super::idle_guards::IdleGuards;
use super::job_names::JobNames;
use super::leases::Leases;
use super::steps::News;
use super::stored_lease::StoredLease;
use super::thaw_checks::ThawChecks;
use super::watchdog::{WatchdogProblem, WatchdogSettings};
use crate::broadcast::Writers;
use crate::containment::ConfinementRules;
use crate::devices::{GpuWatch, NodeDevices};
use crate::file_reading::Readers;
use crate::hooks::Hooks;
use crate::host::since_boot_ms;
use crate::namespace::JobDirectory;
use crate::spool::room::Shares;
use crate::spool::{Spool, paths, step_directory};
use crate::step_protocol::messages::Launch;

/// Between two tries to list the steps in the spool.
const LIST_AGAIN: Duration = Duration::from_millis(200);

/// The settings for steps.
#[derive(Clone, Debug)]
pub struct StepSettings {
    /// `NodeName`.
    pub node_name: String,
    /// `SLURM_CONF` for tasks.
    pub slurm_conf: String,
    /// The devices of this node.
    pub devices: NodeDevices,
    /// The Xid errors that take the node out of service. `None`: its GPUs are not watched.
    pub fatal_xids: Option<Vec<u32>>,
    /// The node daemon's own program, which is the supervisor too.
    pub program: PathBuf,
    /// Prolog, epilog and their likes.
    pub hooks: Hooks,
    /// Milliseconds that srun has to attach to a step.
    pub attach_wait_ms: u64,
    /// Milliseconds that srun has to come back.
    pub resume_wait_ms: u64,
    /// `UnkillableStepTimeout`, seconds.
    pub unkillable_s: u32,
    /// Seconds between two samples of running tasks; 0: no samples.
    pub sample_s: u32,
    /// Whether samples include the GPUs.
    pub measures_gpus: bool,
    /// `LaunchParameters=enable_nss_slurm`.
    pub enables_nss: bool,
    /// Cgroups, binding and containers.
    pub confinement: ConfinementRules,
    /// `None`: the node has no watchdog, or no lease.
    pub watchdog: Option<WatchdogSettings>,
}

pub(super) struct Context {
    pub(super) spool: PathBuf,
    /// The spool did not exist before this start: processes of an older one may live.
    pub(super) is_new_spool: bool,
    /// Files that are being written for jobs.
    pub(super) writers: Writers,
    pub(super) readers: Readers,
    /// Room that steps take in the spool.
    pub(super) shares: Shares,
    pub(super) names: JobNames,
    pub(super) idle_guards: IdleGuards,
    pub(super) leases: Leases,
    pub(super) stored_lease: StoredLease,
    pub(super) thaw_checks: ThawChecks,
    pub(super) watchdog: WatchdogProblem,
    pub(super) gpus: GpuWatch,
    /// The sweep holds it alone: it would take a namespace that is being made for a stale one.
    pub(super) namespace_sweep: tokio::sync::RwLock<()>,
    settings: RwLock<Arc<StepSettings>>,
    /// The spool's id, for the marker of its processes.
    mark: String,
    news: OnceLock<News>,
}

impl Context {
    pub(super) fn new(spool: &Spool, settings: StepSettings) -> Self {
        Self {
            spool: spool.path.clone(),
            is_new_spool: spool.fresh,
            writers: Writers::default(),
            readers: Readers::default(),
            shares: Shares::default(),
            names: JobNames::default(),
            idle_guards: IdleGuards::default(),
            leases: Leases::default(),
            stored_lease: StoredLease::default(),
            thaw_checks: ThawChecks::default(),
            watchdog: WatchdogProblem::default(),
            gpus: GpuWatch::default(),
            namespace_sweep: Default::default(),
            settings: RwLock::new(Arc::new(settings)),
            mark: hex::encode(&spool.id),
            news: OnceLock::new(),
        }
    }

    /// As configured last.
    pub(super) fn settings(&self) -> Arc<StepSettings> {
        self.settings.read().expect("no holder of this lock panics").clone()
    }

    pub(super) fn set_settings(&self, settings: StepSettings) {
        *self.settings.write().expect("no holder of this lock panics") = Arc::new(settings);
    }

    pub(super) async fn check_gpus(&self) {
        let settings = self.settings();
        self.gpus.check(settings.devices.present_gpus(), settings.fatal_xids.clone()).await;
    }

    /// `UnkillableStepTimeout`.
    pub(super) fn kill_timeout(&self) -> Duration {
        Duration::from_secs(u64::from(self.settings().unkillable_s.max(1)))
    }

    pub(super) fn set_lease(&self, until_ms: u64) {
        self.stored_lease.renew(until_ms, since_boot_ms());
        self.leases.renew(&self.mark, until_ms);
    }

    /// The end of the lease, if steps live that have to end with it.
    pub(super) fn lease_of_steps_ms(&self) -> Option<u64> {
        let until_ms = self.stored_lease.until_ms();
        if until_ms == 0 || !self.stored_lease.is_relied_on() {
            return None;
        }
        self.leases.first_end_ms(&self.mark, until_ms)
    }

    pub(super) fn set_news(&self, news: News) {
        let _ = self.news.set(news);
    }

    /// Sends a result to the node agent.
    pub(super) async fn report(&self, input: Input) {
        if let Some(news) = self.news.get() {
            // Fails only while the daemon ends.
            let _ = news.send(input).await;
        }
    }

    /// The directory of a step.
    pub(super) fn directory(&self, step: StepKey) -> PathBuf {
        paths::step(&self.spool, step)
    }

    /// Removes the files of a step.
    ///
    /// Blocks: they are in the spool.
    pub(super) fn remove_files(&self, step: StepKey) {
        match step_directory::remove(&self.spool, step) {
            // The end of the step and that of its attempt both remove them.
            Err(e) if e.kind() != io::ErrorKind::NotFound => {
                warn!("cannot remove {} from the spool: {e}", self.directory(step).display());
            }
            _ => self.shares.give_back(step),
        }
    }

    /// The steps that have a directory. Waits until the spool can be read: an empty list would mean that nothing lives.
    ///
    /// Blocks: it reads the spool.
    pub(super) async fn steps(&self) -> Vec<StepKey> {
        let mut is_logged = false;
        loop {
            match step_directory::list(&self.spool) {
                Ok(steps) => return steps,
                Err(e) if !is_logged => error!("cannot list the steps in the spool, retrying: {e}"),
                Err(_) => {}
            }
            is_logged = true;
            tokio::time::sleep(LIST_AGAIN).await;
        }
    }

    /// Those of one attempt.
    ///
    /// Blocks: it reads the spool.
    pub(super) async fn steps_of(&self, attempt: AttemptKey) -> impl Iterator<Item = StepKey> {
        self.steps().await.into_iter().filter(move |step| step.attempt == attempt)
    }

    pub(super) fn mark(&self) -> &str {
        &self.mark
    }

    /// The launch file of a step, without what it runs. `lease_until_ms` is that of the time at which the step was ordered.
    ///
    /// Blocks: it looks at the job's namespace in the spool.
    pub(super) fn launch_file(&self, step: StepKey, lease_until_ms: u64) -> Launch {
        let settings = self.settings();
        Launch {
            sluid: step.attempt.sluid,
            attempt: step.attempt.attempt,
            step: step.step,
            order: None,
            prepare: None,
            confinement: None,
            node_name: settings.node_name.clone(),
            spool: self.spool.to_string_lossy().into_owned(),
            slurm_conf: settings.slurm_conf.clone(),
            gres: settings.devices.all(),
            gpu_order: settings.devices.runtime_order.clone(),
            counts_gpus: settings.devices.counts_gpus,
            task_prolog: settings.hooks.task_prolog.clone().unwrap_or_default(),
            task_epilog: settings.hooks.task_epilog.clone().unwrap_or_default(),
            plugstack: settings.hooks.plugins.plugstack.path.clone(),
            plugin_directories: settings.hooks.plugins.plugstack.directories.clone(),
            namespace: JobDirectory::of(&self.spool, step.attempt).handle(),
            supervises_in_namespace: matches!(&settings.hooks.job_container, Some(Ok(conf)) if conf.entire_step),
            attach_wait_ms: settings.attach_wait_ms,
            resume_wait_ms: settings.resume_wait_ms,
            sample_s: settings.sample_s,
            unkillable_s: settings.unkillable_s,
            host_name: rustix::system::uname().nodename().to_string_lossy().into_owned(),
            mark: self.mark.clone(),
            lease_until_ms,
        }
    }
}
