//! Looks for the devices of gres.conf when the daemon starts, and again for as long as some of them may still appear.
//!
//! Jobs hold devices by their indexes. A device file that appears later has kept its index. The GPUs of `AutoDetect` are
//! numbered as they are found, so a detection that has found any is not repeated, and a restarted daemon keeps the
//! recorded indexes while steps run.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use muster_channel::last_start;
use muster_dialect::conf::{Config, GresConf, NodeConf};
use muster_dialect::tres::GPU;
use muster_proto::durable::GresFound;
use tracing::{error, info, warn};

use super::inventory::{find, lines_of};
use super::library_process::{LibraryError, ask_vendors};
use super::messages::{Detected, EachGpu, Request, Vendor};
use crate::containment::{orphaned_steps, processors_of};
use crate::host::boot_id;

/// The longest wait for a detection. The first one after a boot starts each GPU.
const DETECT_MAX: Duration = Duration::from_secs(300);
/// The longest wait of a daemon that knows the GPUs from its last start. The lease of running jobs is not renewed meanwhile.
const DETECT_AT_RESTART_MAX: Duration = Duration::from_secs(5);
/// The pause between two detections grows up to this time, because each may try to load the driver.
const DETECT_PAUSE_MAX: Duration = Duration::from_secs(60);
/// The longest wait for missing devices after a boot. It is well below the default `ResumeTimeout` of a minute.
const BOOT_WAIT_MAX: Duration = Duration::from_secs(20);
/// The time between two searches during that wait.
const BOOT_POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The file in the spool with the boot id and the GPUs of the last detection.
const RECORD: &str = "gpus";

/// See the module.
#[derive(Clone)]
pub struct DeviceSearch {
    lines: Vec<GresConf>,
    /// The kernel's number of each processor, with its core.
    cores: Vec<(u32, u32)>,
    /// One line with `AutoDetect` often covers nodes without GPUs too.
    expects_gpus: bool,
    spool: Option<PathBuf>,
    missing_files: Vec<String>,
    /// `None`: no `AutoDetect`.
    detected: Option<Vec<Detected>>,
    /// Why the last detection has found no GPU.
    failure: Option<String>,
    began: Instant,
    next_detection: Instant,
}

impl DeviceSearch {
    /// Makes the first search. With a `spool`, the GPUs that an earlier daemon has detected in this boot stand in while the
    /// library crashes or hangs.
    ///
    /// Blocks: it asks the driver.
    #[must_use]
    pub fn start(config: &Config, node: &NodeConf, spool: Option<&Path>) -> Self {
        let mut lines: Vec<GresConf> = lines_of(config, &node.name).into_iter().cloned().collect();
        if takes_detected_gpus(config, node) && lines.iter().all(|line| line.auto_detect.is_none()) {
            lines.push(GresConf { auto_detect: Some("full".to_owned()), ..GresConf::default() });
        }
        let files = lines.iter().flat_map(|line| line.files.iter().chain(&line.multiple_files));
        let mut search = Self {
            missing_files: files.filter(|file| !Path::new(file).exists()).cloned().collect(),
            lines,
            cores: processors_of(config, node).iter().map(|it| (it.number, it.core)).collect(),
            expects_gpus: node.gres.iter().any(|gres| gres.name == GPU),
            spool: spool.map(Path::to_owned),
            detected: None,
            failure: None,
            began: Instant::now(),
            next_detection: Instant::now(),
        };
        match search.recorded() {
            Some(gpus) => search.detect(DETECT_AT_RESTART_MAX, gpus),
            None => search.detect(DETECT_MAX, Vec::new()),
        }
        search
    }

    /// Gives a late driver some time. If a node was booted for a job, a registration with too few devices ends that job.
    ///
    /// Blocks: it sleeps, and asks the driver.
    pub fn wait_for_devices(&mut self) {
        info!("devices are missing after a boot, so this daemon waits up to {} s for them", BOOT_WAIT_MAX.as_secs());
        while !self.is_complete() && self.began.elapsed() < BOOT_WAIT_MAX {
            std::thread::sleep(BOOT_POLL_INTERVAL);
            self.search_again();
        }
    }

    /// Returns what the node has now.
    ///
    /// Blocks: it looks for the device files.
    #[must_use]
    pub fn inventory(&self) -> Vec<GresFound> {
        let lines: Vec<&GresConf> = self.lines.iter().collect();
        let core_of = |cpu| self.cores.iter().find(|(number, _)| *number == cpu).map(|(_, core)| *core);
        find(&lines, self.detected.clone(), core_of)
    }

    /// Says why `AutoDetect` finds none of the GPUs that the node should have.
    #[must_use]
    pub fn problem(&self) -> Option<String> {
        if self.expects_gpus { self.failure.clone() } else { None }
    }

    /// Whether no device can appear any more.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.missing_files.is_empty() && self.problem().is_none()
    }

    /// Returns the inventory if it may have changed.
    ///
    /// Blocks: it asks the driver.
    pub fn search_again(&mut self) -> Option<Vec<GresFound>> {
        let missing_before = self.missing_files.len();
        let detected_before = self.detected.clone();
        self.missing_files.retain(|file| !Path::new(file).exists());
        if self.problem().is_some() && Instant::now() >= self.next_detection {
            match (&self.detected, auto_detect(&self.lines)) {
                // Jobs may hold the recorded GPUs, so no error of the library removes them.
                (Some(gpus), Some((kind, vendors))) if !gpus.is_empty() => {
                    let answer = detect_gpus(kind, vendors, DETECT_MAX);
                    self.failure = answer.as_ref().err().map(ToString::to_string);
                    if let Ok(found) = answer {
                        self.detected = Some(self.number_and_record(found));
                    }
                    self.plan_detection();
                }
                _ => self.detect(DETECT_MAX, Vec::new()),
            }
        }
        if self.missing_files.len() == missing_before && self.detected == detected_before {
            return None;
        }
        Some(self.inventory())
    }

    /// The `known` GPUs count if the library gives no answer. After an error they count only while jobs may hold them.
    fn detect(&mut self, timeout: Duration, known: Vec<Detected>) {
        let Some((kind, vendors)) = auto_detect(&self.lines) else { return };
        let (gpus, failure) = match detect_gpus(kind, vendors, timeout) {
            Ok(gpus) => (self.number_and_record(gpus), None),
            Err(LibraryError::Unusable(why)) if self.has_running_steps() => (known, Some(why)),
            Err(LibraryError::Unusable(why)) => (Vec::new(), Some(why)),
            Err(error @ LibraryError::NoAnswer(_)) => (known, Some(error.to_string())),
        };
        if let Some(why) = &failure
            && failure != self.failure
        {
            let message = format!("AutoDetect={kind} finds no GPU: {why}");
            if self.expects_gpus {
                error!("{message}");
            } else {
                info!("{message}");
            }
        }
        self.detected = Some(gpus);
        self.failure = failure;
        self.plan_detection();
    }

    /// Returns the GPUs by their indexes. If these moved, the next step of a running job would get another job's GPU.
    fn number_and_record(&self, mut gpus: Vec<Detected>) -> Vec<Detected> {
        let Some(spool) = &self.spool else { return gpus };
        let recorded = self.recorded().unwrap_or_default();
        if has_moved_gpu(&recorded, &gpus) && self.has_running_steps() {
            warn!("the GPUs have changed, and keep their indexes until this daemon is restarted without running jobs");
            gpus = at_recorded_indexes(recorded, &gpus);
        }
        last_start::record(&spool.join(RECORD), &(boot_id(), &gpus));
        gpus
    }

    fn has_running_steps(&self) -> bool {
        self.spool.as_ref().is_some_and(|spool| !orphaned_steps::supervised(spool).is_empty())
    }

    fn plan_detection(&mut self) {
        self.next_detection = Instant::now() + (self.began.elapsed() / 4).min(DETECT_PAUSE_MAX);
    }

    fn recorded(&self) -> Option<Vec<Detected>> {
        let (boot, gpus): (String, _) = last_start::read(&self.spool.as_ref()?.join(RECORD))?;
        if boot == boot_id() { Some(gpus) } else { None }
    }
}

/// Whether this is a dynamic node whose GPUs neither `--conf` nor gres.conf names, in a cluster that counts GPUs.
#[must_use]
pub fn takes_detected_gpus(config: &Config, node: &NodeConf) -> bool {
    config.node(&node.name).is_none()
        && config.gres_types.iter().any(|name| name == GPU)
        && node.gres.iter().all(|gres| gres.name != GPU)
        && lines_of(config, &node.name).iter().all(|line| line.name.as_deref() != Some(GPU))
}

fn has_moved_gpu(recorded: &[Detected], found: &[Detected]) -> bool {
    let recorded_index = |gpu: &Detected| recorded.iter().position(|known| known.files == gpu.files);
    found.iter().enumerate().any(|(index, gpu)| recorded_index(gpu).is_some_and(|before| before != index))
}

/// A GPU that was not recorded is left out.
fn at_recorded_indexes(recorded: Vec<Detected>, found: &[Detected]) -> Vec<Detected> {
    let update = |known: Detected| match found.iter().find(|gpu| gpu.files == known.files) {
        // Links are listed by index too.
        Some(gpu) => Detected { links: known.links, ..gpu.clone() },
        None => Detected { is_missing: true, ..known },
    };
    recorded.into_iter().map(update).collect()
}

/// Returns the value of `AutoDetect`, and the vendors that it names. A line for this node wins over one for all nodes.
fn auto_detect(lines: &[GresConf]) -> Option<(&str, &'static [Vendor])> {
    let line = lines.iter().filter(|line| line.auto_detect.is_some()).max_by_key(|line| !line.nodes.is_empty())?;
    let kind = line.auto_detect.as_deref()?;
    match kind {
        "nvml" | "nvidia" => Some((kind, &[Vendor::Nvidia])),
        "rsmi" => Some((kind, &[Vendor::Amd])),
        "full" => Some((kind, &[Vendor::Nvidia, Vendor::Amd])),
        _ => None,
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
