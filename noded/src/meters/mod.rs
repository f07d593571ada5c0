//! The meters of a real host: RAPL, the BMC, the libraries of GPUs, and the inlet temperature.
//!
//! They are only read here; `model::energy` counts. A meter that fails gives no sample, never a 0.

mod dcmi;
mod host_meters;
mod rapl;

pub use host_meters::{HostMeters, MeterSettings};
