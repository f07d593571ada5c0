//! Steps of jobs.

pub(crate) mod create;
mod devices;
pub(crate) mod layout;
