//! What the management libraries of GPUs have in common.

use std::error::Error;
use std::ffi::CStr;

use muster_model::profile::GpuLoad;

/// GPUs of one node that a library is asked about.
pub(super) const GPUS_MAX: u32 = 1_024;

/// Loads the first of these libraries that can be loaded. The error has the loader's reason for one that is installed.
pub(super) fn open<T, E: Error>(names: &[&str], load: impl Fn(&str) -> Result<T, E>) -> Result<T, String> {
    let mut failure = format!("cannot load {}", names[0]);
    for name in names {
        let why = match load(name) {
            Ok(library) => return Ok(library),
            Err(error) => error.source().map_or_else(|| error.to_string(), ToString::to_string),
        };
        // dlerror(3) gives only a text. For a library that was found, it begins with a path or with another library.
        if !why.starts_with(name) {
            failure = format!("cannot load {name}: {why}");
        }
    }
    Err(failure)
}

/// Leaves out what cannot be true. For a counter that a GPU lacks, some libraries report success and a value with all bits set.
pub(super) fn plausible_load(percent: Option<u32>, used_bytes: Option<u64>, total_bytes: Option<u64>) -> GpuLoad {
    let total_bytes = total_bytes.filter(|bytes| (1..u64::MAX).contains(bytes));
    GpuLoad {
        percent: percent.filter(|percent| *percent <= 100),
        mem_mib: used_bytes.filter(|bytes| Some(*bytes) <= total_bytes).map(|bytes| bytes >> 20),
        capacity_mib: total_bytes.map(|bytes| bytes >> 20),
    }
}

/// The text that a function has written.
pub(super) fn text(buffer: &[u8]) -> String {
    CStr::from_bytes_until_nul(buffer).unwrap_or_default().to_string_lossy().into_owned()
}

/// `tesla_v100-sxm2-16gb`, as in Slurm's GRES guide.
pub(super) fn type_of(product: &str) -> String {
    product.trim().to_ascii_lowercase().replace(' ', "_")
}
