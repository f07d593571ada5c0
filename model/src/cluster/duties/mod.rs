//! The leader's duties, derived from the state alone.

pub(crate) mod buffers;
pub mod dispatch;

pub(crate) mod due;
pub(crate) mod fence_probes;
pub(crate) mod fences;
mod power;
mod readings;
pub(crate) mod repairs;
mod replica_health;
pub(crate) mod reservations;
mod sleepers;
mod triggers;
