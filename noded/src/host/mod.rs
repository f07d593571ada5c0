//! This machine: its hardware, its identity, its clock, and how its errors are judged.

mod hardware;
mod identity;
mod troubles;

pub(crate) mod affinity;
pub(crate) mod launch_error;
pub(crate) mod own_program;
pub(crate) mod reading;
pub(crate) mod shortage;
pub(crate) mod topology;

pub use hardware::{Load, discover, discover_with_new_cpus};
pub use identity::{boot_clock, boot_id, boot_ms, machine_hash};
pub use topology::{SocketUnit, count_as_sockets};
pub use troubles::{TRIALS, log_troubles_loop};

pub(crate) use hardware::{load, memory_mib};
pub(crate) use identity::{read_boot_id, since_boot_ms};
pub(crate) use troubles::troubles;
