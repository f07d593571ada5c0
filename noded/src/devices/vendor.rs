//! What the management libraries of GPUs have in common.

use std::ffi::CStr;

use libloading::Library;
use muster_model::profile::GpuLoad;
use muster_proto::durable::Device;

/// GPUs of one node that a library is asked about.
pub(super) const GPUS_MAX: u32 = 1_024;

/// A GPU without its index and cores.
pub(super) struct Detected {
    pub(super) device: Device,
    /// The kernel's numbers of the processors near it.
    pub(super) cpus: Vec<u32>,
    /// For `Flags=env_uuid`. Empty: not known.
    pub(super) uuid: String,
}

/// Loads the first of these that is there.
pub(super) fn open(names: &[&str]) -> Result<Library, String> {
    // SAFETY: the administrator has asked for this library, and the system's search path finds it.
    let library = names.iter().find_map(|name| unsafe { Library::new(*name) }.ok());
    library.ok_or_else(|| format!("cannot load {}", names[0]))
}

/// Calls a function, and gives its status. `None`: the library lacks it. It needs an `unsafe` block, and the types of the vendor's header.
macro_rules! status_of {
    ($library:expr, $name:expr $(, $value:expr => $type:ty)*) => {
        $library.get::<unsafe extern "C" fn($($type),*) -> u32>($name.as_bytes()).ok().map(|it| it($($value),*))
    };
}
pub(super) use status_of;

/// The same for a function that returns 0 for success.
macro_rules! call {
    ($library:expr, $name:expr $(, $value:expr => $type:ty)*) => {
        match $crate::devices::vendor::status_of!($library, $name $(, $value => $type)*) {
            Some(0) => Ok(()),
            Some(code) => Err(format!("{} failed with error {code}", $name)),
            None => Err(format!("the library has no {}", $name)),
        }
    };
}
pub(super) use call;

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
