//! Nodes: registration, liveness, health, and updates by operators.

pub(crate) mod health;
pub(crate) mod liveness;
mod power;
pub(crate) mod proof;
mod reboot;
pub(crate) mod register;
mod resume;
mod succession;
pub(crate) mod update;
pub(crate) mod witnesses;
