//! The load and memory of the node's GPUs, from the library of their vendor.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use muster_channel::outside::Lane;
use muster_model::profile::GpuLoad;
use muster_proto::durable::Device;
use tracing::debug;

use super::messages::Vendor;
use super::node_gpus::{NodeGpus, reading_of};

/// The longest wait for the load of the GPUs. Without a driver in memory, NVML takes seconds to start.
const SAMPLE_MAX: Duration = Duration::from_secs(5);

/// NVIDIA's driver keeps its samples of the load for little longer than this.
const HISTORY: Duration = Duration::from_secs(10);

/// It has one thread. So a library that hangs takes no more, and later samples are unknown.
static SAMPLES: Lane = Lane::new("JobAcctGatherType", 1).hangs_after(Duration::from_secs(30));

/// The load of each GPU of `periods_ms` in so many milliseconds until now, by its index. One that cannot be measured is missing.
pub(crate) async fn gpu_loads(gpus: NodeGpus, periods_ms: BTreeMap<u32, u64>) -> BTreeMap<u32, GpuLoad> {
    if gpus.vendor().is_none() || gpus.devices.iter().all(is_mig) {
        return BTreeMap::new();
    }
    SAMPLES.call("the library of the GPUs", SAMPLE_MAX, move || read(&gpus, &periods_ms)).await.unwrap_or_default()
}

/// The longest time between two calls of [`gpu_loads`] that misses no work. `None`: the library knows only the present.
pub(crate) fn history_length(gpus: &NodeGpus) -> Option<Duration> {
    (gpus.vendor() == Some(Vendor::Nvidia)).then_some(HISTORY)
}

/// A MIG device has the file of its whole GPU, whose load says nothing about it.
pub(crate) fn is_mig(device: &Device) -> bool {
    device.files.iter().any(|file| file.contains("nvidia-cap"))
}

/// Blocks: it asks the driver.
fn read(gpus: &NodeGpus, periods_ms: &BTreeMap<u32, u64>) -> BTreeMap<u32, GpuLoad> {
    let began = Instant::now();
    let readings = gpus.readings().inspect_err(|why| debug!("the load of the GPUs is not known: {why}"));
    let readings = readings.unwrap_or_default();
    // The library takes time to start and to end, which lies between two periods.
    let between_ms = began.elapsed().as_millis() as u64;
    let load = |device: &Device| {
        let (reading, period_ms) = (reading_of(device, &readings)?, periods_ms.get(&device.index)?);
        let percent = mean(&reading.history, period_ms + between_ms).or(reading.load.percent);
        Some((device.index, GpuLoad { percent, ..reading.load }))
    };
    gpus.devices.iter().filter(|device| !is_mig(device)).filter_map(load).collect()
}

/// It is rounded up, so that a period with any work is not idle.
fn mean(history: &[(u64, u32)], period_ms: u64) -> Option<u32> {
    let recent = history.iter().filter(|(age_ms, _)| *age_ms < period_ms);
    let (count, sum) = recent.fold((0, 0), |(count, sum), (_, percent)| (count + 1, sum + percent));
    (count != 0).then(|| u32::div_ceil(sum, count))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_load_is_the_mean_of_the_period_and_any_work_shows() {
        let history = [(9_000, 100), (3_000, 1), (2_000, 0), (1_000, 0)];
        assert_eq!([10_000, 5_000, 2_500, 500].map(|ms| mean(&history, ms)), [Some(26), Some(1), Some(0), None]);
    }
}
