//! The load and memory of the node's GPUs, from the library of their vendor.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_model::profile::GpuLoad;
use muster_proto::durable::Device;
use tracing::debug;

use super::node_gpus::{NodeGpus, reading_of};

/// The longest wait for the load of the GPUs. Without a driver in memory, NVML takes seconds to start.
const SAMPLE_MAX: Duration = Duration::from_secs(5);

/// It has one thread. So a library that hangs takes no more, and later samples are unknown.
static SAMPLES: Lane = Lane::new("JobAcctGatherType", 1).hangs_after(Duration::from_secs(30));

/// By the index of the GPU. One that cannot be measured is missing.
pub(crate) async fn gpu_loads(gpus: NodeGpus) -> BTreeMap<u32, GpuLoad> {
    if gpus.vendor().is_none() || gpus.devices.iter().all(is_mig) {
        return BTreeMap::new();
    }
    SAMPLES.call("the library of the GPUs", SAMPLE_MAX, move || read(&gpus)).await.unwrap_or_default()
}

/// A MIG device has the file of its whole GPU, whose load says nothing about it.
fn is_mig(device: &Device) -> bool {
    device.files.iter().any(|file| file.contains("nvidia-cap"))
}

/// Blocks: it asks the driver.
fn read(gpus: &NodeGpus) -> BTreeMap<u32, GpuLoad> {
    let readings = gpus.readings().inspect_err(|why| debug!("the load of the GPUs is not known: {why}"));
    let readings = readings.unwrap_or_default();
    let misnumbered = gpus.misnumbered(&readings);
    let measured = gpus.devices.iter().filter(|device| !is_mig(device) && !misnumbered.contains(device));
    measured.filter_map(|device| Some((device.index, reading_of(device, &readings)?.load))).collect()
}
