//! Looks for the devices of gres.conf when the daemon starts or its lines change, and again while some of them may still appear.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use muster_channel::last_start;
use muster_dialect::conf::{Config, NodeConf};
use muster_proto::durable::GresFound;
use serde::de::DeserializeOwned;
use tracing::{debug, error, info, warn};

use super::indexes::Indexes;
use super::library_process::{LibraryError, ask_vendors};
use super::messages::{Detected, EachGpu, Request, Vendor};
use super::node_devices::NodeDevices;
use super::wanted::{Wanted, auto_detect};
use crate::host::boot_id;

/// The longest wait for a detection. The first one after a boot starts each GPU.
const DETECT_MAX: Duration = Duration::from_secs(300);
/// The longest wait for the library while jobs may run. At a restart, their lease is not renewed meanwhile.
const DETECT_BESIDE_JOBS_MAX: Duration = Duration::from_secs(5);
/// The longest wait for the order of the GPUs. Without persistence mode, NVML takes seconds to start each GPU.
const ORDER_MAX: Duration = Duration::from_secs(15);
/// For how long a library that gives no order is asked again.
const ORDER_RETRY_MAX: Duration = Duration::from_secs(600);
/// The pause between two detections grows up to this time, because each may try to load the driver.
const DETECT_PAUSE_MAX: Duration = Duration::from_secs(60);
/// The longest wait for missing devices after a boot. It is well below the default `ResumeTimeout` of a minute.
const BOOT_WAIT_MAX: Duration = Duration::from_secs(20);
/// The time between two searches during that wait.
const BOOT_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The file in the spool with the boot id and the GPUs of the last detection.
const RECORD: &str = "gpus";
/// The file in the spool with the boot id, the indexes of all devices, and the order of the GPUs.
const INDEXES_RECORD: &str = "devices";

/// See the module.
#[derive(Clone)]
pub struct DeviceSearch {
    wanted: Wanted,
    spool: Option<PathBuf>,
    /// `false`: the daemon has started without jobs, and has not registered yet.
    may_have_jobs: bool,
    /// A device is left out until the node has no job: see [`Indexes::settle_overlaps`].
    awaits_idle_node: bool,
    missing_files: Vec<String>,
    /// `None`: no `AutoDetect`.
    detected: Option<Vec<Detected>>,
    /// Why the last detection has found no GPU.
    failure: Option<String>,
    indexes: Indexes,
    devices: NodeDevices,
    /// The vendor's library is to be asked for the order of the GPUs again.
    awaits_order: bool,
    began: Instant,
    next_detection: Instant,
}

impl DeviceSearch {
    /// Makes the first search. With a `spool`, the GPUs that an earlier daemon has detected in this boot stand in while the
    /// library crashes or hangs.
    ///
    /// Blocks: it asks the driver.
    #[must_use]
    pub fn start(config: &Config, node: &NodeConf, spool: Option<&Path>, has_jobs: bool) -> Self {
        let mut search = Self {
            wanted: Wanted::of(config, node),
            spool: spool.map(Path::to_owned),
            may_have_jobs: has_jobs,
            awaits_idle_node: false,
            missing_files: Vec::new(),
            detected: None,
            failure: None,
            indexes: Indexes::default(),
            devices: NodeDevices::default(),
            awaits_order: false,
            began: Instant::now(),
            next_detection: Instant::now(),
        };
        let detected: Option<Vec<Detected>> = search.recorded(RECORD);
        let recorded: Option<(Indexes, Vec<String>)> = search.recorded(INDEXES_RECORD);
        let is_restart = has_jobs || detected.is_some() || recorded.is_some();
        let (indexes, order) = recorded.unzip();
        search.devices.runtime_order = order.unwrap_or_default();
        match indexes {
            _ if !has_jobs => {}
            Some(indexes) => search.indexes = indexes,
            // A spool of 0.6.0 has only the detected GPUs, in the order of their indexes.
            None => {
                drop(search.indexes.assign(search.wanted.find(auto_detect(&search.wanted.lines).and(detected.clone()))))
            }
        }
        search.look_for_files();
        search.ask_library(if is_restart { DETECT_BESIDE_JOBS_MAX } else { DETECT_MAX }, detected.unwrap_or_default());
        search
    }

    /// The present devices, with the indexes that the daemon of this spool has given them.
    ///
    /// Blocks: it reads the spool.
    #[must_use]
    pub fn numbered_as_in(mut self, spool: &Path) -> Vec<GresFound> {
        self.spool = Some(spool.to_owned());
        let (mut indexes, _): (Indexes, Vec<String>) = self.recorded(INDEXES_RECORD).unwrap_or_default();
        indexes.assign(self.devices.present)
    }

    /// Returns a new search if the configuration says something else about the devices now, or a file has gone. It has not asked the library,
    /// which may hang on the very GPU that is being taken out: [`Self::refresh`] does.
    ///
    /// Blocks: it looks for the device files.
    #[must_use]
    pub fn under(&self, config: &Config, node: &NodeConf, has_jobs: bool) -> Option<Self> {
        self.of(Wanted::of(config, node), has_jobs)
    }

    /// The same for a gres.conf with errors: the node has no device, so it is drained.
    #[must_use]
    pub fn without_lines(&self) -> Option<Self> {
        let mut wanted = self.wanted.clone();
        wanted.lines.clear();
        self.of(wanted, true)
    }

    fn of(&self, wanted: Wanted, has_jobs: bool) -> Option<Self> {
        let mut search = Self { wanted, may_have_jobs: true, failure: None, began: Instant::now(), ..self.clone() };
        search.look_for_files();
        if (&search.wanted, &search.missing_files) == (&self.wanted, &self.missing_files) {
            return None;
        }
        search.detected.take_if(|_| auto_detect(&search.wanted.lines).is_none());
        search.take_inventory(has_jobs);
        Some(search)
    }

    /// Whether the devices say nothing before [`Self::refresh`], because `AutoDetect` is new.
    #[must_use]
    pub fn lacks_detection(&self) -> bool {
        self.detected.is_none() && auto_detect(&self.wanted.lines).is_some()
    }

    /// Blocks: it asks the driver.
    pub fn refresh(&mut self, has_jobs: impl Fn() -> bool) {
        self.ask_library(DETECT_BESIDE_JOBS_MAX, self.detected.clone().unwrap_or_default());
        if self.awaits_idle_node {
            self.take_inventory(has_jobs());
        }
    }

    /// Whether `other` continues this search, and was not made for other lines.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        self.began == other.began
    }

    /// Gives a late driver some time. If a node was booted for a job, a registration with too few devices ends that job.
    ///
    /// Blocks: it sleeps, and asks the driver.
    pub fn wait_for_devices(&mut self) {
        info!("devices are missing after a boot, so this daemon waits up to {} s for them", BOOT_WAIT_MAX.as_secs());
        while !self.is_complete() && self.began.elapsed() < BOOT_WAIT_MAX {
            std::thread::sleep(BOOT_POLL_INTERVAL);
            self.search_again(false);
        }
    }

    /// What the node has now.
    #[must_use]
    pub fn devices(&self) -> &NodeDevices {
        &self.devices
    }

    /// Stores the indexes for the next daemon. Call it before jobs can get these devices.
    ///
    /// Blocks: it writes to the spool.
    pub fn record(&self) {
        let Some(spool) = self.spool.as_ref().filter(|spool| self.has_any() || spool.join(INDEXES_RECORD).exists())
        else {
            return;
        };
        last_start::record(&spool.join(INDEXES_RECORD), &(boot_id(), (&self.indexes, &self.devices.runtime_order)));
        if let Some(gpus) = self.detected.as_ref().filter(|_| self.failure.is_none()) {
            last_start::record(&spool.join(RECORD), &(boot_id(), gpus));
        }
    }

    /// Whether the node has had a device, or should have one.
    #[must_use]
    pub fn has_any(&self) -> bool {
        self.indexes != Indexes::default() || (!self.wanted.gres.is_empty() && !self.wanted.lines.is_empty())
    }

    /// Says why `AutoDetect` finds none of the GPUs that the node should have.
    #[must_use]
    pub fn problem(&self) -> Option<String> {
        if self.wanted.has_gpus() { self.failure.clone() } else { None }
    }

    /// Whether no device is missing that may still appear.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.missing_files.is_empty() && self.problem().is_none()
    }

    /// Whether [`Self::search_again`] can find nothing new.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.is_complete() && !self.awaits_order && !self.awaits_idle_node
    }

    /// Looks for what is still missing.
    ///
    /// Blocks: it asks the driver.
    pub fn search_again(&mut self, has_jobs: bool) {
        let before = (self.missing_files.len(), self.failure.clone());
        self.missing_files.retain(|file| !Path::new(file).exists());
        let is_due = Instant::now() >= self.next_detection;
        if is_due && self.problem().is_some() {
            // Jobs may hold the known GPUs, so no error of the library removes them.
            self.may_have_jobs = true;
            self.detect(DETECT_MAX, self.detected.clone().unwrap_or_default());
        }
        let has_news = before != (self.missing_files.len(), self.failure.clone());
        if has_news || (self.awaits_idle_node && !has_jobs) {
            self.take_inventory(has_jobs);
        }
        if has_news || (is_due && self.awaits_order) {
            self.ask_order(ORDER_MAX);
        }
    }

    fn look_for_files(&mut self) {
        let files = self.wanted.lines.iter().flat_map(|line| line.files.iter().chain(&line.multiple_files));
        self.missing_files = files.filter(|file| !Path::new(file).exists()).cloned().collect();
    }

    /// An order that is known, or a library that is known to fail, keeps nothing waiting.
    fn ask_library(&mut self, timeout: Duration, known: Vec<Detected>) {
        self.detect(timeout, known);
        self.take_inventory(self.may_have_jobs);
        let gpus = self.devices.present_gpus();
        if self.awaits_order || (gpus.vendor().is_some() && gpus.are_in(&self.devices.runtime_order)) {
            self.awaits_order = true;
        } else {
            self.ask_order(timeout.min(ORDER_MAX));
        }
    }

    /// The `known` GPUs count if the library gives no answer. After an error they count only while jobs may hold them.
    fn detect(&mut self, timeout: Duration, known: Vec<Detected>) {
        let Some((kind, vendors)) = auto_detect(&self.wanted.lines) else { return };
        let (gpus, failure) = match detect_gpus(kind, vendors, timeout) {
            Ok(gpus) => (gpus, None),
            Err(LibraryError::Unusable(why)) if self.may_have_jobs => (known, Some(why)),
            Err(LibraryError::Unusable(why)) => (Vec::new(), Some(why)),
            Err(error @ LibraryError::NoAnswer(_)) => (known, Some(error.to_string())),
        };
        if let Some(why) = &failure
            && failure != self.failure
        {
            let message = format!("AutoDetect={kind} finds no GPU: {why}");
            if self.wanted.has_gpus() {
                error!("{message}");
            } else {
                info!("{message}");
            }
        }
        self.detected = Some(gpus);
        self.failure = failure;
        self.plan_detection();
    }

    fn take_inventory(&mut self, has_jobs: bool) {
        let devices = &mut self.devices;
        devices.counts_gpus = self.wanted.has_gpus() || self.wanted.is_dynamic;
        devices.present = self.indexes.assign(self.wanted.find(self.detected.clone()));
        self.awaits_idle_node = self.indexes.settle_overlaps(&mut devices.present, has_jobs);
        devices.removed = self.indexes.removed(&devices.present);
        // The cluster would take the count of `Gres=` for a name that the node does not report.
        for GresFound { name, .. } in &devices.removed {
            if devices.present.iter().all(|gres| gres.name != *name) {
                devices.present.push(GresFound { name: name.clone(), ..GresFound::default() });
            }
        }
    }

    /// The last order stays while the library gives none.
    fn ask_order(&mut self, timeout: Duration) {
        self.awaits_order = false;
        // The next detection that succeeds leads here again.
        if self.failure.is_some() {
            return;
        }
        let gpus = self.devices.all_gpus();
        match gpus.runtime_order(timeout) {
            Ok((order, is_whole)) => {
                // A GPU that returns shifts the numbers of the later ones.
                self.awaits_order = !is_whole || (!order.is_empty() && !gpus.are_in(&order));
                self.devices.runtime_order = order;
            }
            Err(why) => {
                debug!("the order of the GPUs is not known: {why}");
                // A driver may come late. But many nodes have no such library, because their jobs bring it along.
                self.awaits_order = self.began.elapsed() < ORDER_RETRY_MAX;
            }
        }
        self.plan_detection();
    }

    fn plan_detection(&mut self) {
        self.next_detection = Instant::now() + (self.began.elapsed() / 4).min(DETECT_PAUSE_MAX);
    }

    fn recorded<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        let (boot, value): (String, _) = last_start::read(&self.spool.as_ref()?.join(name))?;
        if boot == boot_id() { Some(value) } else { None }
    }
}

/// Fails unless there is at least one GPU.
fn detect_gpus(kind: &str, vendors: &[Vendor], timeout: Duration) -> Result<Vec<Detected>, LibraryError> {
    let answers: EachGpu<Detected> = ask_vendors(vendors, Request::Detect, timeout)?;
    if answers.iter().all(Result::is_err) {
        let error = answers.into_iter().find_map(Result::err);
        return Err(LibraryError::Unusable(error.unwrap_or_else(|| "the library lists no GPU".to_owned())));
    }
    for answer in &answers {
        match answer {
            Ok(gpu) => info!("AutoDetect={kind}: Type={} File={}", gpu.kind, gpu.files.join(",")),
            Err(why) => warn!("AutoDetect={kind}: a GPU is left out: {why}"),
        }
    }
    Ok(answers.into_iter().flatten().collect())
}
