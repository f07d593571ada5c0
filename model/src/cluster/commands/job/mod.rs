//! Commands of users for jobs.

pub(crate) mod access;
mod accounting;
mod alternatives;
mod buffers;
pub(crate) mod cancel;
pub(crate) mod cancel_by_ids;
mod crontab;
mod external;
pub(crate) mod filtered;
mod het;
pub(crate) mod hold;
mod idle_gpus;
mod inactive;
mod notify;
mod recovery;
mod requeue;
mod reservations;
mod resize;
mod rights;
pub(crate) mod selection;
mod sizing;
pub(crate) mod submit;
mod suspend;
mod top;
pub(crate) mod update;
mod update_cpus;
mod update_fields;
