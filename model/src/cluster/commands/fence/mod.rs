//! Switches nodes off through their BMC or power switch.

pub(crate) mod guard;
pub(crate) mod operation;
mod probes;
