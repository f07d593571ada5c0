//! The messages between the daemon and the child process that calls the libraries of GPUs. Each is one line of JSON.
//!
//! Both run the same program file, so the messages need not be compatible with those of another version.

use muster_model::energy::MeterValue;
use muster_model::profile::GpuLoad;
use serde::{Deserialize, Serialize};

use super::nvml_error::NvmlError;

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Vendor {
    Nvidia,
    Amd,
}

/// The answer is a `Result`, whose error says why the library cannot be used.
#[derive(Serialize, Deserialize)]
pub(super) enum Request {
    /// Asks for `EachGpu<Detected>`.
    Detect(Vendor),
    /// Asks for `EachGpu<Reading>`.
    Sample(Vendor),
    /// Asks NVML for a `FaultReport` about the GPUs with these device files.
    Faults(Vec<String>),
}

/// A value for each GPU, or the reason why that GPU has none.
pub(super) type EachGpu<T> = Vec<Result<T, String>>;

/// A GPU or MIG device that `AutoDetect` has found. The spool stores it too, so a new field needs a default.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Detected {
    pub(super) kind: String,
    pub(super) files: Vec<String>,
    /// The number of connections to each detected device.
    pub(super) links: Vec<u32>,
    /// The variables that name it, as in `Device`.
    pub(super) variables: u32,
    /// The kernel's numbers of the processors near it.
    pub(super) cpus: Vec<u32>,
    /// The UUID of the whole GPU, for `Flags=env_uuid`. Empty: not known.
    pub(super) uuid: String,
    /// Empty for a whole GPU.
    pub(super) mig_uuid: String,
    /// In a spool of 0.6.0: only an earlier detection has found it, and it holds its place in the list.
    #[serde(default)]
    pub(super) is_missing: bool,
}

/// What one GPU does now, and what it has used.
#[derive(Serialize, Deserialize)]
pub(super) struct Reading {
    pub(super) file: String,
    /// Its number in the vendor's runtime, for a process that can open all GPUs. `None`: the runtime does not list it.
    pub(super) number: Option<u32>,
    #[serde(with = "GpuLoadFields")]
    pub(super) load: GpuLoad,
    /// The driver's own samples of the last seconds: the age of each in milliseconds, and its load in percent.
    pub(super) history: Vec<(u64, u32)>,
    pub(super) energy: Result<Energy, String>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "GpuLoad")]
struct GpuLoadFields {
    percent: Option<u32>,
    mem_mib: Option<u64>,
    capacity_mib: Option<u64>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) enum Energy {
    Microjoules(u64),
    /// A GPU without a counter of energy reports its power.
    Milliwatts(u64),
}

impl From<Energy> for MeterValue {
    fn from(energy: Energy) -> Self {
        match energy {
            Energy::Microjoules(microjoules) => Self::Counter { microjoules, range_uj: 0 },
            Energy::Milliwatts(milliwatts) => Self::Milliwatts(milliwatts),
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct FaultReport {
    /// The device file of each watched GPU that NVML lists, with the recovery action that the driver asks for.
    pub(super) actions: Vec<(String, Result<u32, NvmlError>)>,
    /// The errors of the GPUs whose device files NVML cannot tell.
    pub(super) unidentified: Vec<NvmlError>,
    /// The Xid errors since the last report, with their device files.
    pub(super) xids: Vec<(String, u64)>,
    /// Why Xid errors may be missing.
    pub(super) event_error: Option<NvmlError>,
}
