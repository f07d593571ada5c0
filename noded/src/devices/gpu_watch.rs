//! `muster_gpu_faults`: notices a GPU that is gone, and fatal errors of NVIDIA's GPUs.
//!
//! A driver in trouble often hangs. So each check runs in a lane, and one without an answer changes nothing.
//! NVML has to stay open to collect Xid errors, which prevents a reset. So a node that is out of service closes it.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use muster_channel::outside::{Lane, Thing};
use muster_model::agent::AttemptKey;
use muster_proto::durable::GpuHealth;
use tokio::sync::watch;
use tracing::{error, info};

use super::gpu_faults::{FaultEvidence, Verdict, has_answer};
use super::gpu_probe::problem_probe;
use super::library_process::{ANSWER_MAX, ask, release_gpus};
use super::messages::{FaultReport, Request};
use super::node_gpus::NodeGpus;

/// The longest wait for a check. The release of a job waits for one.
const CHECK_MAX: Duration = Duration::from_secs(2);
/// The longest time for which NVML stays closed between two checks. That leaves room for a reset.
const CLOSED_MAX: Duration = Duration::from_secs(30);
const SUBJECT: &str = "muster_gpu_faults";

static CHECKS: Lane = Lane::new(SUBJECT, 1);

/// Clones share everything.
#[derive(Clone, Default)]
pub(crate) struct GpuWatch {
    health: watch::Sender<GpuHealth>,
    /// Why faults can go unnoticed.
    problem: watch::Sender<Option<String>>,
    node: Arc<Mutex<NodeState>>,
    /// A check holds this lock while it waits for the driver.
    library: Arc<Mutex<LibraryState>>,
}

#[derive(Default)]
struct NodeState {
    jobs: BTreeSet<AttemptKey>,
    is_drained: bool,
    /// This holds from a fault until the next job arrives, so that the GPUs are released before the leader knows of it.
    has_failed: bool,
    /// Whether the last check was made with `muster_gpu_faults`.
    is_watched: bool,
    /// The device files of that check.
    files: BTreeSet<String>,
    /// A GPU was taken out since NVML was last asked.
    has_fewer_gpus: bool,
}

#[derive(Default)]
struct LibraryState {
    evidence: FaultEvidence,
    /// `None`: NVML is open, or was not tried yet.
    closed_at: Option<Instant>,
    /// It doubles with each check in which NVML does not work.
    retry_pause: Duration,
}

impl GpuWatch {
    /// The time between two checks.
    pub(crate) const PAUSE: Duration = Duration::from_secs(1);

    pub(crate) fn subscribe(&self) -> watch::Receiver<GpuHealth> {
        self.health.subscribe()
    }

    /// Tells the doctor of a watch that does not run.
    pub(crate) fn probe(&self) -> Thing {
        problem_probe(SUBJECT, self.problem.subscribe())
    }

    pub(crate) fn on_step_started(&self, attempt: AttemptKey) {
        let mut node = self.node();
        let is_new_job = node.jobs.insert(attempt);
        if is_new_job {
            node.has_failed = false;
        }
    }

    pub(crate) fn on_job_ended(&self, attempt: AttemptKey) {
        self.node().jobs.remove(&attempt);
    }

    pub(crate) fn set_drained(&self, is_drained: bool) {
        self.node().is_drained = is_drained;
    }

    /// Whether the node is idle and takes no jobs, so that an operator may reset a GPU or unload the driver.
    pub(crate) fn is_out_of_service(&self) -> bool {
        let is_lost = self.is_lost();
        let node = self.node();
        node.jobs.is_empty() && (node.is_drained || node.has_failed || is_lost)
    }

    /// Checks the GPUs. Without `fatal_xids`, it ends the watch.
    pub(crate) async fn check(&self, gpus: NodeGpus, fatal_xids: Option<Vec<u32>>) {
        if fatal_xids.is_none() {
            self.health.send_if_modified(|health| std::mem::take(health) != GpuHealth::default());
            self.problem.send_replace(None);
        }
        let files: BTreeSet<String> = gpus.files().cloned().collect();
        let before = std::mem::replace(&mut self.node().files, files.clone());
        // The lost GPU may be the one that gres.conf no longer names. Otherwise this check finds it again.
        if !before.is_subset(&files) {
            self.node().has_fewer_gpus = true;
            self.health.send_if_modified(|health| !std::mem::take(&mut health.lost).is_empty());
        }
        let has_work = fatal_xids.is_some() || self.node().is_watched;
        if !has_work || gpus.files().next().is_none() {
            return;
        }
        let watch = self.clone();
        // The check itself records what it finds, because an event is delivered only once, also after the wait is over.
        let _ = CHECKS.call("a GPU", CHECK_MAX, move || watch.check_in_lane(&gpus, fatal_xids.as_deref())).await;
    }

    fn check_in_lane(&self, gpus: &NodeGpus, fatal_xids: Option<&[u32]>) {
        self.node().is_watched = fatal_xids.is_some();
        let Some(fatal_xids) = fatal_xids else { return release_gpus() };
        let missing = gpus.files().find(|file| Path::new(file).try_exists().is_ok_and(|exists| !exists));
        if let Some(file) = missing {
            self.note_lost(format!("GPU {file} is lost"));
        }
        let files = gpus.nvidia_files();
        let mut library = self.library.lock().expect("no holder of this lock panics");
        if files.is_empty() || !self.is_due(&library) {
            return;
        }
        let mut problem = None;
        match self.ask_nvml(&mut library, &files, fatal_xids) {
            Verdict::Healthy if missing.is_none() => self.note_repair(),
            Verdict::Healthy => {}
            Verdict::Unknown(why) => problem = Some(format!("the health of the GPUs is not known: {why}")),
            Verdict::Faulty(why) => self.note_lost(why),
        }
        self.problem.send_replace(problem);
        library.closed_at = None;
        if self.is_out_of_service() || !library.retry_pause.is_zero() {
            release_gpus();
            library.closed_at = Some(Instant::now());
        }
    }

    /// A node that has failed is still checked now and then, because it may have been repaired or resumed.
    fn is_due(&self, library: &LibraryState) -> bool {
        let has_fewer_gpus = std::mem::take(&mut self.node().has_fewer_gpus);
        let Some(closed_at) = library.closed_at.filter(|_| !has_fewer_gpus) else { return true };
        if !self.is_out_of_service() {
            return closed_at.elapsed() >= library.retry_pause;
        }
        let is_drained = self.node().is_drained;
        closed_at.elapsed() >= CLOSED_MAX && (self.is_lost() || !is_drained)
    }

    fn ask_nvml(&self, library: &mut LibraryState, files: &[String], fatal_xids: &[u32]) -> Verdict {
        let answer = ask::<FaultReport>(&Request::Faults(files.to_vec()), ANSWER_MAX);
        library.retry_pause = match &answer {
            Ok(report) if has_answer(report) => Duration::ZERO,
            _ => (library.retry_pause * 2).clamp(Self::PAUSE, CLOSED_MAX),
        };
        let report = match answer {
            Ok(report) => report,
            Err(why) => return Verdict::Unknown(why.to_string()),
        };
        for (file, xid) in report.xids.iter().filter(|(file, _)| files.contains(file)) {
            self.note_xid(file, *xid, fatal_xids);
        }
        library.evidence.judge(files, &report)
    }

    fn note_xid(&self, file: &str, xid: u64, fatal_xids: &[u32]) {
        if !fatal_xids.iter().any(|fatal| u64::from(*fatal) == xid) {
            info!("GPU {file} has reported Xid {xid}, which is not in muster_gpu_faults");
            return;
        }
        error!("GPU {file} has reported Xid {xid}, which is fatal");
        self.node().has_failed = true;
        self.health.send_modify(|health| {
            health.error = format!("Xid {xid} on GPU {file}");
            health.error_ms = (muster_channel::Platform::real().wall_ms)().max(health.error_ms + 1);
        });
    }

    fn note_lost(&self, why: String) {
        if !self.is_lost() {
            error!("{why}");
            self.node().has_failed = true;
            self.health.send_modify(|health| health.lost = why);
        }
    }

    fn note_repair(&self) {
        if self.is_lost() {
            info!("all GPUs are healthy again, so this node can be resumed");
            self.health.send_modify(|health| health.lost.clear());
        }
    }

    fn is_lost(&self) -> bool {
        !self.health.borrow().lost.is_empty()
    }

    fn node(&self) -> MutexGuard<'_, NodeState> {
        self.node.lock().expect("no holder of this lock panics")
    }
}
