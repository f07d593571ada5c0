//! What the daemon's tasks for devices need of the supervisors, which have the settings in force and know the running jobs.

use super::context::StepSettings;
use super::registry::Supervisors;
use crate::devices::{GpuWatch, NodeDevices, NodeGpus};
use crate::host::TRIALS;

impl Supervisors {
    /// Checks the node's GPUs for as long as the daemon runs, whenever the configuration asks for that. Returns after the
    /// first check, so that the first heartbeat does not withdraw a fault that an earlier daemon has reported.
    pub async fn start_gpu_watch(&self) {
        let context = self.context.clone();
        TRIALS.add_permanent([context.gpus.probe()]);
        context.check_gpus().await;
        muster_channel::spawn(async move {
            loop {
                tokio::time::sleep(GpuWatch::PAUSE).await;
                context.check_gpus().await;
            }
        });
    }

    /// Gives these devices to the steps that start from now on.
    pub fn set_devices(&self, devices: NodeDevices) {
        self.reconfigure(StepSettings { devices, ..StepSettings::clone(&self.context.settings()) });
    }

    /// The GPUs that steps can get now.
    #[must_use]
    pub fn gpus(&self) -> NodeGpus {
        self.context.settings().devices.present_gpus()
    }

    /// The same with the removed GPUs, which running jobs may still have.
    #[must_use]
    pub fn all_gpus(&self) -> NodeGpus {
        self.context.settings().devices.all_gpus()
    }

    /// Whether the load of GPUs is sampled while jobs run.
    #[must_use]
    pub fn samples_gpus(&self) -> bool {
        let settings = self.context.settings();
        settings.sample_s != 0 && settings.measures_gpus
    }

    /// Whether the node has no job, and is drained or has had a fault of a GPU.
    #[must_use]
    pub fn is_out_of_service(&self) -> bool {
        self.context.gpus.is_out_of_service()
    }
}
