//! The energy of the node's GPUs, from the library of their vendor.

use muster_dialect::tres::GPU;
use muster_model::energy::{MeterValue, Sample};
use muster_proto::durable::{Device, GresFound};

use super::nvml::Nvml;
use super::rsmi::Rsmi;

/// A device file, and what its GPU has used.
type Reading = Result<(String, MeterValue), String>;

/// The library is open only during a sample: a GPU cannot be reset while a program has it open.
pub(crate) struct GpuMeters {
    devices: Vec<Device>,
}

impl GpuMeters {
    pub(crate) fn new(gres: &[GresFound]) -> Self {
        let gpus = gres.iter().filter(|found| found.name == GPU);
        Self { devices: gpus.flat_map(|found| found.devices.clone()).collect() }
    }

    /// A sample or an error for each GPU. A node whose gres.conf has none loads no library.
    pub(crate) fn samples(&self) -> Vec<Result<Sample, String>> {
        if self.devices.is_empty() {
            return Vec::new();
        }
        let of_amd = |nvml: String| self.of_amd().map_err(|rsmi| format!("{nvml}; {rsmi}"));
        self.of_nvidia().or_else(of_amd).unwrap_or_else(|why| vec![Err(why)])
    }

    fn of_nvidia(&self) -> Result<Vec<Result<Sample, String>>, String> {
        let nvml = Nvml::open()?;
        Ok((0..nvml.count()?).map(|at| self.sample(nvml.meter(at))).collect())
    }

    fn of_amd(&self) -> Result<Vec<Result<Sample, String>>, String> {
        let rsmi = Rsmi::open()?;
        let mut samples: Vec<_> = (0..rsmi.count()?).map(|at| self.sample(rsmi.meter(at))).collect();
        join_dies(&mut samples);
        Ok(samples)
    }

    /// A GPU whose device file is not among those of the node's GRES belongs to no job.
    fn sample(&self, reading: Reading) -> Result<Sample, String> {
        let (file, value) = reading?;
        let gpus = self.devices.iter().filter(|it| it.files.contains(&file)).map(|it| it.index).collect();
        Ok(Sample { meter: file, gpus: Some(gpus), value })
    }
}

/// An MI250 has two devices. The first counts for both, and the second shows 0. Their jobs share the first meter.
fn join_dies(samples: &mut [Result<Sample, String>]) {
    let is_zero = |sample: &Sample| matches!(sample.value, MeterValue::Counter { microjoules: 0, .. });
    for at in 1..samples.len() {
        if let [Ok(first), Ok(second)] = &mut samples[at - 1..=at]
            && is_zero(second)
            && !is_zero(first)
        {
            first.gpus.get_or_insert_default().extend(second.gpus.iter().flatten());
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
