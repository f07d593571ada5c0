//! What the sampling of jobs needs of a real node: the load of steps and GPUs, and a file for the recordings.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Resident;
use muster_model::agent::StepKey;
use muster_model::profile::{GpuLoad, TaskLoad};
use tokio::time::timeout;
use tracing::debug;

use super::NewestWrite;
use super::context::Context;
use crate::devices::{gpu_loads, history_length};
use crate::spool::step_socket;

/// The name of the recordings in the spool.
const RECORDINGS: &str = "recordings";

/// Clones share everything.
#[derive(Clone)]
pub struct Probes {
    pub(super) context: Arc<Context>,
    pub(super) spool_thread: Resident,
    pub(super) waiting: Arc<NewestWrite<Vec<u8>>>,
}

impl Probes {
    /// `JobAcctGatherFrequency`. `None`: the site takes no samples.
    pub(crate) fn period(&self) -> Option<Duration> {
        let seconds = self.context.settings().sample_s;
        (seconds != 0).then(|| Duration::from_secs(seconds.into()))
    }

    /// `None`: the supervisor has not answered.
    pub(crate) async fn task_load(&self, step: StepKey) -> Option<TaskLoad> {
        let dir = self.context.directory(step);
        // May wait: it runs on the spool's thread.
        let asked = self.spool_thread.call(async move { step_socket::load(&dir).await });
        let load = timeout(step_socket::ANSWER_MAX, asked).await.ok()?.ok()?.ok()??;
        Some(TaskLoad { cpu_ms: load.cpu_ms, resident_bytes: load.resident_bytes })
    }

    /// The time between two samples of a job with GPUs, if the site's period is longer.
    pub(crate) fn gpu_period(&self) -> Option<Duration> {
        let settings = self.context.settings();
        history_length(&settings.devices.all_gpus()).filter(|_| settings.measures_gpus)
    }

    /// See [`gpu_loads`].
    pub(crate) async fn gpu_loads(&self, periods_ms: BTreeMap<u32, u64>) -> BTreeMap<u32, GpuLoad> {
        let settings = self.context.settings();
        if periods_ms.is_empty() || !settings.measures_gpus {
            return BTreeMap::new();
        }
        gpu_loads(settings.devices.all_gpus(), periods_ms).await
    }

    /// What [`Self::store`] was given last. Empty: nothing.
    pub(crate) async fn stored(&self) -> Vec<u8> {
        let path = self.context.spool.join(RECORDINGS);
        // May wait: it runs on the spool's thread.
        self.spool_thread.call(async move { fs::read(path).unwrap_or_default() }).await.unwrap_or_default()
    }

    /// Returns at once. The file is not synced, because no job outlives its node's boot.
    pub(crate) fn store(&self, bytes: Vec<u8>) {
        let path = self.context.spool.join(RECORDINGS);
        let write = move |bytes: Vec<u8>| {
            let next = path.with_extension("new");
            // May wait: it runs on the spool's thread.
            if let Err(error) = fs::write(&next, bytes).and_then(|()| fs::rename(&next, &path)) {
                debug!("cannot store what the jobs have used: {error}");
            }
        };
        self.waiting.put(|_| bytes, write, |work| self.spool_thread.run(work));
    }
}
