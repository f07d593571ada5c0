//! Nodes: registration, liveness, health, and updates by operators.

mod configured;
mod dynamic;
mod features;
mod gpu_health;
pub(crate) mod gres;
pub(crate) mod health;
mod liveness;
mod power;
pub(crate) mod proof;
mod readings;
mod reboot;
pub(crate) mod register;
mod resume;
mod succession;
mod topology;
pub(crate) mod update;
pub(crate) mod witnesses;
