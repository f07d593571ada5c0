//! The load and memory of the node's GPUs, from the library of their vendor.
//!
//! The library is open only during a sample: a GPU cannot be reset while a program has it open.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_channel::outside::Lane;
use muster_dialect::tres::GPU;
use muster_model::profile::GpuLoad;
use muster_proto::durable::{Device, GresFound};
use tracing::debug;

use super::nvml::Nvml;
use super::rsmi::Rsmi;

/// The longest wait for the load of the GPUs. Without a driver in memory, NVML takes seconds to start.
const SAMPLE_MAX: Duration = Duration::from_secs(5);

/// It has one thread. So a library that hangs takes no more, and later samples are unknown.
static SAMPLES: Lane = Lane::new("JobAcctGatherType", 1).hangs_after(Duration::from_secs(30));

/// By the index of the GPU. One that cannot be measured is missing.
pub(crate) async fn gpu_loads(gres: &[GresFound]) -> BTreeMap<u32, GpuLoad> {
    let devices = gres.iter().filter(|found| found.name == GPU).flat_map(|found| &found.devices);
    let whole: Vec<&Device> = devices.filter(|device| !device.files.is_empty() && !is_mig(device)).collect();
    if whole.is_empty() {
        return BTreeMap::new();
    }
    let by_file = SAMPLES.call("the library of the GPUs", SAMPLE_MAX, read).await.unwrap_or_default();
    let load_of = |device: &&Device| Some((device.index, *device.files.iter().find_map(|file| by_file.get(file))?));
    whole.iter().filter_map(load_of).collect()
}

/// A MIG device has the file of its whole GPU, whose load says nothing about it.
fn is_mig(device: &Device) -> bool {
    device.files.iter().any(|file| file.contains("nvidia-cap"))
}

/// By device file. Blocks: it asks the driver.
fn read() -> BTreeMap<String, GpuLoad> {
    let of_amd = |nvml: String| of_amd().map_err(|rsmi| format!("{nvml}; {rsmi}"));
    let loads = of_nvidia().or_else(of_amd).inspect_err(|why| debug!("the load of the GPUs is not known: {why}"));
    loads.unwrap_or_default()
}

fn of_nvidia() -> Result<BTreeMap<String, GpuLoad>, String> {
    let nvml = Nvml::open()?;
    Ok((0..nvml.count()?).filter_map(|at| nvml.load(at).ok()).collect())
}

fn of_amd() -> Result<BTreeMap<String, GpuLoad>, String> {
    let rsmi = Rsmi::open()?;
    Ok((0..rsmi.count()?).filter_map(|at| rsmi.load(at).ok()).collect())
}
