//! The devices of this node: what gres.conf describes, as far as it is there, and the use and the faults of its GPUs.
//!
//! ```text
//! the daemon                                                        its child process
//! search ─► inventory ─► indexes ─► the registration, and the launch files
//! search, gpu_loads, gpu_meters, gpu_probe, gpu_watch ─► library_process ─► library_server ─► nvml, nvml_faults, rsmi
//! ```
//!
//! The daemon never loads a vendor's library (docs/internals/nodes.md#gpu-libraries).
//!
//! May wait: it runs before the session begins, in a lane, or in the child process.

mod gpu_faults;
mod gpu_loads;
mod gpu_meters;
mod gpu_probe;
mod gpu_watch;
mod indexes;
mod inventory;
mod library_process;
mod library_server;
mod messages;
mod node_devices;
mod node_gpus;
mod nvml;
mod nvml_error;
mod nvml_faults;
mod report;
mod rsmi;
mod search;
mod vendor;
mod wanted;

pub use gpu_probe::{GpuProbe, problem_probe};
pub use inventory::lines_of;
pub use library_server::serve_gpu_libraries;
pub use node_devices::NodeDevices;
pub use node_gpus::NodeGpus;
pub use report::lines;
pub use search::DeviceSearch;
pub use wanted::takes_detected_gpus;

pub(crate) use gpu_loads::{gpu_loads, history_length, is_mig};
pub(crate) use gpu_meters::gpu_samples;
pub(crate) use gpu_watch::GpuWatch;
