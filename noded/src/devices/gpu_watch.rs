//! `muster_gpu_faults`: notices a GPU that is gone, and fatal errors of NVIDIA's GPUs.
//!
//! A driver in trouble often hangs. So each check runs in a lane, and one without an answer changes nothing.

use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::tres::GPU;
use muster_proto::durable::{GpuHealth, GresFound};
use tokio::sync::watch;
use tracing::{error, info};

use super::nvml_faults::{NvmlFault, NvmlFaults};

/// The longest wait for a check. The release of a job waits for one.
const CHECK_MAX: Duration = Duration::from_secs(2);

static CHECKS: Lane = Lane::new("muster_gpu_faults", 1);

#[derive(Default)]
pub(crate) struct GpuWatch {
    health: watch::Sender<GpuHealth>,
    library: Arc<Mutex<Library>>,
}

#[derive(Default)]
enum Library {
    #[default]
    NotTried,
    /// Only the device files are checked.
    Missing,
    Open(NvmlFaults),
}

impl GpuWatch {
    /// The time between two checks.
    pub(crate) const PAUSE: Duration = Duration::from_secs(1);

    pub(crate) fn subscribe(&self) -> watch::Receiver<GpuHealth> {
        self.health.subscribe()
    }

    /// Checks the GPUs among `gres`. A GPU that was lost stays so until the daemon looks for its devices again.
    pub(crate) async fn check(&self, gres: &[GresFound], fatal_xids: Option<&[u32]>) {
        let Some(fatal_xids) = fatal_xids else {
            self.health.send_if_modified(|health| std::mem::take(health) != GpuHealth::default());
            return;
        };
        let devices = gres.iter().filter(|found| found.name == GPU).flat_map(|found| &found.devices);
        let files: Vec<String> = devices.flat_map(|device| device.files.clone()).collect();
        if files.is_empty() {
            return;
        }
        let library = self.library.clone();
        let health = self.health.clone();
        let fatal_xids = fatal_xids.to_vec();
        // The check itself records what it finds, because an event is delivered only once, also after the wait is over.
        let _ = CHECKS.call("a GPU", CHECK_MAX, move || check(&files, &library, &fatal_xids, &health)).await;
    }
}

/// Blocks: it asks the driver.
fn check(files: &[String], library: &Mutex<Library>, fatal_xids: &[u32], health: &watch::Sender<GpuHealth>) {
    if let Some(file) = files.iter().find(|file| Path::new(file).try_exists().is_ok_and(|exists| !exists)) {
        note_lost(health, file);
    }
    let mut library = library.lock().expect("no holder of this lock panics");
    if matches!(*library, Library::NotTried) {
        let opened =
            NvmlFaults::open(files).inspect_err(|why| info!("only the device files of GPUs are watched: {why}"));
        *library = opened.map_or(Library::Missing, Library::Open);
    }
    let Library::Open(nvml) = &*library else { return };
    for fault in nvml.faults() {
        match fault {
            NvmlFault::Lost { file } => note_lost(health, file),
            NvmlFault::Xid { file, xid } if fatal_xids.iter().any(|fatal| u64::from(*fatal) == xid) => {
                error!("GPU {file} has reported Xid {xid}, which is fatal");
                health.send_modify(|health| {
                    health.error = format!("Xid {xid} on GPU {file}");
                    health.error_ms = (muster_channel::Platform::real().wall_ms)().max(health.error_ms + 1);
                });
            }
            NvmlFault::Xid { file, xid } => {
                info!("GPU {file} has reported Xid {xid}, which is not in muster_gpu_faults")
            }
        }
    }
}

fn note_lost(health: &watch::Sender<GpuHealth>, file: &str) {
    if health.borrow().lost.is_empty() {
        error!("GPU {file} is lost");
        health.send_modify(|health| health.lost = format!("GPU {file} is lost"));
    }
}
