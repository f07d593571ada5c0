//! Facts about the command's own process, which a job inherits: directory, user, resource limits and environment.

mod environment;
mod identity;
mod limits;
mod user_ids;

pub(crate) use environment::{ENVIRONMENT_BYTES_MAX, Export, ExportError, Variables};
pub(crate) use identity::{Here, group_id, own_group_name, own_name, proper_name, user_id, user_name};
pub(crate) use limits::{Propagate, captured};
pub(crate) use user_ids::user_ids;
