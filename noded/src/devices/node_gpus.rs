//! The GPUs that this node gives out, and which readings of the vendor's library belong to them.

use std::collections::BTreeSet;

use muster_dialect::tres::GPU;
use muster_proto::durable::{Device, GresFound};

use super::library_process::{ANSWER_MAX, LibraryError, ask_vendors};
use super::messages::{EachGpu, Reading, Request, Vendor};

/// The GPUs and MIG devices of this node.
#[derive(Clone, PartialEq)]
pub struct NodeGpus {
    pub(super) devices: Vec<Device>,
    /// A job cannot open the GPUs of other jobs.
    is_confined: bool,
}

impl NodeGpus {
    pub(crate) fn new(gres: &[GresFound], is_confined: bool) -> Self {
        let gpus = gres.iter().filter(|found| found.name == GPU);
        Self { devices: gpus.flat_map(|found| found.devices.clone()).collect(), is_confined }
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &String> {
        self.devices.iter().flat_map(|device| &device.files)
    }

    /// Returns each file of the form `/dev/nvidiaN` once.
    pub(super) fn nvidia_files(&self) -> Vec<String> {
        let is_gpu = |file: &&String| file.strip_prefix("/dev/nvidia").is_some_and(|it| it.parse::<u32>().is_ok());
        let files: BTreeSet<&String> = self.files().filter(is_gpu).collect();
        files.into_iter().cloned().collect()
    }

    /// The vendor whose library can know these device files.
    pub(super) fn vendor(&self) -> Option<Vendor> {
        if !self.nvidia_files().is_empty() {
            Some(Vendor::Nvidia)
        } else if self.files().any(|file| file.starts_with("/dev/dri/renderD")) {
            Some(Vendor::Amd)
        } else {
            None
        }
    }

    /// Reads all GPUs of the host, also those that gres.conf does not name.
    pub(super) fn readings(&self) -> Result<EachGpu<Reading>, LibraryError> {
        match self.vendor() {
            Some(vendor) => ask_vendors(&[vendor], Request::Sample, ANSWER_MAX),
            None => ask_vendors(&[Vendor::Nvidia, Vendor::Amd], Request::Sample, ANSWER_MAX),
        }
    }

    /// Lists the devices whose jobs may be using another GPU than that of the device file.
    pub(super) fn misnumbered(&self, readings: &EachGpu<Reading>) -> Vec<&Device> {
        self.devices.iter().filter(|device| self.is_misnumbered(device, readings)).collect()
    }

    /// A job chooses its GPU by a number, and the runtime counts the GPUs that the job can open in an order of its own.
    fn is_misnumbered(&self, device: &Device, readings: &EachGpu<Reading>) -> bool {
        let Some(own) = reading_of(device, readings) else { return false };
        if !device.uuid.is_empty() {
            return false;
        }
        if !self.is_confined {
            return own.number != Some(device.index) || self.has_several_models(readings);
        }
        // `ConstrainDevices` does not hide a GPU that gres.conf leaves out.
        let mut earlier = readings.iter().flatten().filter(|other| other.number.is_some() && other.number < own.number);
        earlier.any(|other| self.files().all(|file| *file != other.file))
    }

    /// The order then depends on `CUDA_DEVICE_ORDER`, which each process can set.
    fn has_several_models(&self, readings: &EachGpu<Reading>) -> bool {
        let models = self.devices.iter().filter_map(|device| reading_of(device, readings)?.model.as_ref());
        models.collect::<BTreeSet<_>>().len() > 1
    }
}

pub(super) fn reading_of<'a>(device: &Device, readings: &'a EachGpu<Reading>) -> Option<&'a Reading> {
    readings.iter().flatten().find(|reading| device.files.contains(&reading.file))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// gres.conf has the files a, b and c. `order` has the files as the runtime counts them. A capital is another model.
    fn misnumbered(order: &str, is_confined: bool, uuid: &str) -> String {
        let device = |(index, file): (u32, char)| Device {
            index,
            files: vec![file.into()],
            uuid: uuid.into(),
            ..Device::default()
        };
        let reading = |(number, file): (u32, char)| {
            let model = Some(if file.is_uppercase() { "fast" } else { "slow" }.to_owned());
            let file = file.to_ascii_lowercase().to_string();
            Ok(Reading { file, number: Some(number), model, load: Default::default(), energy: Err("".into()) })
        };
        let gpus = NodeGpus { devices: (0..).zip("abc".chars()).map(device).collect(), is_confined };
        let readings = (0..).zip(order.chars()).map(reading).collect();
        gpus.misnumbered(&readings).iter().map(|device| device.files[0].as_str()).collect()
    }

    #[test]
    fn differing_orders_matter_only_if_a_job_chooses_among_all_gpus_by_number() {
        assert_eq!(misnumbered("abc", false, ""), "");
        assert_eq!(misnumbered("bac", false, ""), "ab");
        assert_eq!(misnumbered("bac", true, ""), "");
        assert_eq!(misnumbered("bac", false, "GPU-1"), "");
    }

    #[test]
    fn the_order_of_different_models_is_not_known() {
        assert_eq!(misnumbered("abC", false, ""), "abc");
        assert_eq!(misnumbered("abC", true, ""), "");
        assert_eq!(misnumbered("abC", false, "GPU-1"), "");
    }

    #[test]
    fn a_gpu_that_is_not_configured_shifts_the_later_numbers() {
        assert_eq!(misnumbered("axbc", false, ""), "bc");
        assert_eq!(misnumbered("axbc", true, ""), "bc");
    }
}
