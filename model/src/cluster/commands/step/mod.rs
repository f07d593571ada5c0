//! Steps of jobs.

pub(crate) mod create;
mod devices;
mod het;
pub(crate) mod layout;
mod ports;
mod ranks;
mod room;
mod rotation;
mod update;
