//! A node's account of its energy: what its meters have counted, and which part belongs to each job and step.
//!
//! ```text
//! samples ─► meter: energy since the last sample ─► ledger: totals ─► readings for the leader
//! agent ───► shares: who has which CPUs and GPUs ─────┘
//! ```
//!
//! The jobs of a node never get more than its meters have counted. The rest is idle. Nothing is read or stored here.

mod ledger;
mod meter;
mod shares;
#[cfg(test)]
mod tests;

pub use ledger::Ledger;
pub use meter::{MeterValue, Sample, whole_degrees};
pub use shares::{Shares, shares};
