//! `--cpu-bind` and `--mem-bind`, as srun(1) describes them. The node decides what they mean on its hardware.

mod cpu;
mod default;
mod list;
mod memory;

pub use cpu::{CpuBind, CpuRule, Level};
pub use default::DefaultBind;
pub use list::{BindError, BindList, mask_text};
pub use memory::{MemBind, MemRule};
