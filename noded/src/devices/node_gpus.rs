//! The GPUs that this node gives out, and which readings of the vendor's library belong to them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_dialect::tres::GPU;
use muster_proto::durable::{Device, GresFound};

use super::library_process::{ANSWER_MAX, LibraryError, ask_vendors};
use super::messages::{EachGpu, Reading, Request, Vendor};

/// The GPUs and MIG devices of this node.
#[derive(Clone, PartialEq)]
pub struct NodeGpus {
    pub(super) devices: Vec<Device>,
}

impl NodeGpus {
    pub(crate) fn new(gres: &[GresFound]) -> Self {
        let gpus = gres.iter().filter(|found| found.name == GPU);
        Self { devices: gpus.flat_map(|found| found.devices.clone()).collect() }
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

    /// The device files of all GPUs of the host, as the vendor's runtime counts them. NVIDIA's does with `PCI_BUS_ID`.
    /// Also returns whether every GPU has answered.
    pub(super) fn runtime_order(&self, timeout: Duration) -> Result<(Vec<String>, bool), LibraryError> {
        let Some(vendor) = self.vendor() else { return Ok((Vec::new(), true)) };
        let readings: EachGpu<Reading> = ask_vendors(&[vendor], Request::Sample, timeout)?;
        let is_whole = readings.iter().all(Result::is_ok);
        let numbered = readings.into_iter().flatten().filter_map(|reading| Some((reading.number?, reading.file)));
        Ok((BTreeMap::from_iter(numbered).into_values().collect(), is_whole))
    }

    /// Whether `order` has each of these GPUs.
    pub(super) fn are_in(&self, order: &[String]) -> bool {
        self.devices.iter().all(|device| device.files.iter().any(|file| order.contains(file)))
    }
}

pub(super) fn reading_of<'a>(device: &Device, readings: &'a EachGpu<Reading>) -> Option<&'a Reading> {
    readings.iter().flatten().find(|reading| device.files.contains(&reading.file))
}
