//! The energy of the node's GPUs, from the library of their vendor.

use muster_model::energy::{MeterValue, Sample};

use super::messages::{Reading, Vendor};
use super::node_gpus::NodeGpus;

/// A sample or an error for each GPU. A node whose gres.conf has none loads no library.
pub(crate) fn gpu_samples(gpus: &NodeGpus) -> Vec<Result<Sample, String>> {
    if gpus.devices.is_empty() {
        return Vec::new();
    }
    let readings = gpus.readings().unwrap_or_else(|why| vec![Err(why.to_string())]);
    let mut samples: Vec<_> = readings.into_iter().map(|reading| sample(gpus, reading?)).collect();
    if gpus.vendor() == Some(Vendor::Amd) {
        join_dies(&mut samples);
    }
    samples
}

/// A GPU whose device file is not among those of the node's GRES belongs to no job.
fn sample(gpus: &NodeGpus, reading: Reading) -> Result<Sample, String> {
    let devices = gpus.devices.iter().filter(|it| it.files.contains(&reading.file));
    let indexes = devices.map(|device| device.index).collect();
    Ok(Sample { meter: reading.file, gpus: Some(indexes), value: reading.energy?.into() })
}

/// An MI250 has two devices. The first counts for both, and the second shows 0. Their jobs share the first meter.
fn join_dies(samples: &mut [Result<Sample, String>]) {
    let is_zero = |sample: &Sample| matches!(sample.value, MeterValue::Counter { microjoules: 0, .. });
    for at in 1..samples.len() {
        if let [Ok(first), Ok(second)] = &mut samples[at - 1..=at]
            && is_zero(second)
            && !is_zero(first)
        {
            let gpus = first.gpus.get_or_insert_default();
            gpus.extend(second.gpus.iter().flatten());
            gpus.sort_unstable();
            gpus.dedup();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_device_of_a_card_shares_the_meter_of_the_first() {
        let sample = |(gpu, microjoules): (u32, u64)| {
            Ok(Sample {
                meter: gpu.to_string(),
                gpus: Some(vec![gpu]),
                value: MeterValue::Counter { microjoules, range_uj: 0 },
            })
        };
        let mut samples: Vec<_> = (0..).zip([7, 0, 8, 9]).map(sample).collect();
        join_dies(&mut samples);
        let gpus: Vec<_> = samples.into_iter().map(|it| it.unwrap().gpus.unwrap()).collect();
        assert_eq!(gpus, [vec![0, 1], vec![1], vec![2], vec![3]]);
    }
}
