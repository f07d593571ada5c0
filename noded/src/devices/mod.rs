//! The devices of this node: what gres.conf describes, as far as it is there.
//!
//! ```text
//! gres.conf ─► inventory ─► the registration: the cluster compares it with slurm.conf, and gives the devices out
//! nvml, rsmi ──┘        └─► launch files: the variables and the device files of a step
//! ```
//!
//! Devices are looked for once, when the daemon starts. A vendor's library is unloaded after that, unless it reports faults.
//! Each sample of energy or load opens it again.
//!
//! May wait: it runs before the session begins, or in the lane of the configuration, of the meters, of the loads or of the faults.

mod files;
mod gpu_loads;
mod gpu_meters;
mod gpu_watch;
mod inventory;
mod nvml;
mod nvml_faults;
mod report;
mod rsmi;
mod vendor;

pub use inventory::{find, lines_of};
pub use report::lines;

pub(crate) use files::files_of_others;
pub(crate) use gpu_loads::gpu_loads;
pub(crate) use gpu_meters::GpuMeters;
pub(crate) use gpu_watch::GpuWatch;
