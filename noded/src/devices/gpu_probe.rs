//! Finds out for the doctor whether the use of the GPUs can be measured, before a job needs that.

use std::path::Path;
use std::time::{Duration, Instant};

use muster_channel::outside::{Lane, TRIAL_PAUSE, Thing};
use tokio::sync::watch;

use super::messages::Vendor;
use super::node_gpus::{NodeGpus, reading_of};

/// The time between two samples of a library that works. It is long, because a sample wakes the GPUs.
const HEALTHY_PAUSE: Duration = Duration::from_secs(300);
/// The time after which the node's trials show a problem that is known already.
const REPORT_PAUSE: Duration = Duration::from_secs(1);
const LIBRARY: &str = "GPU library";

static PROBES: Lane = Lane::new(LIBRARY, 1).hangs_after(Duration::from_secs(30));

/// Lists a problem that another task has found among the results of the node's trials.
#[must_use]
pub fn problem_probe(subject: &'static str, problem: watch::Receiver<Option<String>>) -> Thing {
    let probe = Thing::bounded(subject, "", move || {
        let result = problem.borrow().clone().map_or(Ok(()), Err);
        Box::pin(async { result })
    });
    probe.every(REPORT_PAUSE)
}

/// See the module.
#[derive(Default)]
pub struct GpuProbe {
    library_problem: watch::Sender<Option<String>>,
    /// The GPUs of the last sample, and the time at which the next one is due.
    last: Option<(NodeGpus, Instant)>,
}

impl GpuProbe {
    /// Returns the entry for the node's trials.
    #[must_use]
    pub fn probe(&self) -> Thing {
        problem_probe(LIBRARY, self.library_problem.subscribe())
    }

    /// Forgets all results, because nothing is measured.
    pub fn clear(&mut self) {
        self.library_problem.send_replace(None);
        self.last = None;
    }

    /// Takes a sample if one is due.
    pub async fn update(&mut self, gpus: NodeGpus) {
        let is_due = self.last.as_ref().is_none_or(|(known, due)| *known != gpus || Instant::now() >= *due);
        if !is_due || gpus.vendor().is_none() {
            return;
        }
        let sampled = gpus.clone();
        let Ok(result) = PROBES.call("a GPU", Duration::MAX, move || try_sample(&sampled)).await else { return };
        let pause = if result.is_ok() { HEALTHY_PAUSE } else { TRIAL_PAUSE };
        self.last = Some((gpus, Instant::now() + pause));
        let library_problem = result.as_ref().err().map(|why| format!("the use of GPUs cannot be measured: {why}"));
        self.library_problem.send_replace(library_problem);
    }
}

fn try_sample(gpus: &NodeGpus) -> Result<(), String> {
    // The GPUs of other vendors have the same device files as those of AMD.
    if gpus.vendor() == Some(Vendor::Amd) && !Path::new("/sys/module/amdgpu").exists() {
        return Ok(());
    }
    let readings = gpus.readings().map_err(|why| why.to_string())?;
    if let Some(device) = gpus.devices.iter().find(|device| reading_of(device, &readings).is_none()) {
        let error = readings.into_iter().find_map(Result::err);
        return Err(error.unwrap_or_else(|| format!("the library does not list {}", device.files.join(","))));
    }
    Ok(())
}
