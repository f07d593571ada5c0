//! The name service: which user has this uid or name.
//!
//! The leader asks it once, when it completes a request. The answer goes into the command, so that no other host has to ask.
//! [`NameService`] is the real one; [`UserTable`] is a fixed list for the simulation and tests.

mod client_ids;
mod group_names;
mod listed_names;
mod lookups;
mod name_service;
mod table;
mod user;

pub(crate) use client_ids::ClientIds;
pub use group_names::GroupNames;
pub(crate) use group_names::{GroupRules, groups_among};
pub(crate) use listed_names::listed_names;
pub use name_service::NameService;
pub use table::UserTable;
pub use user::{Group, User, Users, UsersError};
