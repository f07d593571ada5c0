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

/// By the index of the GPU. One that cannot be measured is missing. `is_confined`: a job can open only its own GPUs.
pub(crate) async fn gpu_loads(gres: &[GresFound], is_confined: bool) -> BTreeMap<u32, GpuLoad> {
    let devices = gres.iter().filter(|found| found.name == GPU).flat_map(|found| &found.devices);
    let whole: Vec<&Device> = devices.filter(|device| !device.files.is_empty() && !is_mig(device)).collect();
    if whole.is_empty() {
        return BTreeMap::new();
    }
    let loads = SAMPLES.call("the library of the GPUs", SAMPLE_MAX, read).await.unwrap_or_default();
    whole.iter().filter_map(|device| Some((device.index, load_of(device, &loads, is_confined)?))).collect()
}

/// A job that can open all GPUs chooses one by its number, and the runtime counts them along the bus. If that is another
/// GPU than the one of the device file, it is not certain which of the two the job uses.
fn load_of(device: &Device, loads: &[(String, GpuLoad)], is_confined: bool) -> Option<GpuLoad> {
    let (file, load) = loads.iter().find(|(file, _)| device.files.contains(file))?;
    let is_chosen_by_number = !is_confined && device.uuid.is_empty();
    let by_number = loads.get(device.index as usize);
    if is_chosen_by_number && by_number.is_some_and(|(other, load)| other != file && load.percent.is_some()) {
        return None;
    }
    Some(*load)
}

/// A MIG device has the file of its whole GPU, whose load says nothing about it.
fn is_mig(device: &Device) -> bool {
    device.files.iter().any(|file| file.contains("nvidia-cap"))
}

/// With their device files, in the order in which the runtime counts them. Blocks: it asks the driver.
fn read() -> Vec<(String, GpuLoad)> {
    let of_amd = |nvml: String| of_amd().map_err(|rsmi| format!("{nvml}; {rsmi}"));
    let loads = of_nvidia().or_else(of_amd).inspect_err(|why| debug!("the load of the GPUs is not known: {why}"));
    loads.unwrap_or_default()
}

fn of_nvidia() -> Result<Vec<(String, GpuLoad)>, String> {
    let nvml = Nvml::open()?;
    Ok(nvml.in_bus_order()?.into_iter().filter_map(|at| nvml.load(at).ok()).collect())
}

fn of_amd() -> Result<Vec<(String, GpuLoad)>, String> {
    let rsmi = Rsmi::open()?;
    Ok((0..rsmi.count()?).filter_map(|at| rsmi.load(at).ok()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_load_is_unknown_if_the_number_and_the_file_of_a_gpu_disagree() {
        let load = |percent| GpuLoad { percent: Some(percent), ..GpuLoad::default() };
        let mut loads = [("/dev/nvidia1".to_owned(), load(100)), ("/dev/nvidia0".to_owned(), load(0))];
        let first = Device { index: 0, files: vec!["/dev/nvidia0".into()], ..Device::default() };
        assert_eq!(load_of(&first, &loads, false), None);
        assert_eq!(load_of(&first, &loads, true), Some(load(0)));
        loads.reverse();
        assert_eq!(load_of(&first, &loads, false), Some(load(0)));
    }
}
