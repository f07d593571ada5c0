//! The energy of the node's GPUs, from the library of their vendor.

use muster_dialect::tres::GPU;
use muster_model::energy::{MeterValue, Sample};
use muster_proto::durable::{Device, GresFound};

use super::nvml::Nvml;
use super::rsmi::Rsmi;

enum VendorLibrary {
    Nvml(Nvml),
    Rsmi(Rsmi),
}

/// The library stays loaded: NVIDIA's counters start again whenever the driver is loaded.
pub(crate) struct GpuMeters {
    devices: Vec<Device>,
    library: Option<VendorLibrary>,
}

impl GpuMeters {
    pub(crate) fn new(gres: &[GresFound]) -> Self {
        let gpus = gres.iter().filter(|found| found.name == GPU);
        Self { devices: gpus.flat_map(|found| found.devices.clone()).collect(), library: None }
    }

    /// A sample or an error for each GPU. A node whose gres.conf has none loads no library.
    pub(crate) fn samples(&mut self) -> Vec<Result<Sample, String>> {
        if self.devices.is_empty() {
            return Vec::new();
        }
        let values = self.values().unwrap_or_else(|why| vec![Err(why)]);
        values.into_iter().map(|it| it.map(|(file, value)| self.sample(file, value))).collect()
    }

    pub(crate) fn unload(&mut self) {
        self.library = None;
    }

    fn values(&mut self) -> Result<Vec<Result<(String, MeterValue), String>>, String> {
        let library = self.library.take().map_or_else(load, Ok)?;
        Ok(match &*self.library.insert(library) {
            VendorLibrary::Nvml(nvml) => (0..nvml.count()?).map(|at| nvml.meter(at)).collect(),
            VendorLibrary::Rsmi(rsmi) => (0..rsmi.count()?).map(|at| rsmi.meter(at)).collect(),
        })
    }

    /// A GPU whose device file is not among those of the node's GRES belongs to no job.
    fn sample(&self, file: String, value: MeterValue) -> Sample {
        let gpus = self.devices.iter().filter(|it| it.files.contains(&file)).map(|it| it.index).collect();
        Sample { meter: file, gpus: Some(gpus), value }
    }
}

fn load() -> Result<VendorLibrary, String> {
    let rsmi = |nvml: String| Rsmi::open().map(VendorLibrary::Rsmi).map_err(|rsmi| format!("{nvml}; {rsmi}"));
    Nvml::open().map(VendorLibrary::Nvml).or_else(rsmi)
}
