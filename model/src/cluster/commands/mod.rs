//! The commands of the log. Each has a file of its own.

pub(crate) mod accounting;
mod adoption;
mod feed;
pub(crate) mod fence;
pub(crate) mod history;
mod import;
pub(crate) mod job;
pub(crate) mod node;
pub(crate) mod plan;
pub(crate) mod reports;
pub(crate) mod reservation;
pub(crate) mod site;
pub(crate) mod step;
pub(crate) mod stored_work;
