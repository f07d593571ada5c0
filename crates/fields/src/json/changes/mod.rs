//! Reads the bodies of `POST /slurmdb/…`, and builds the changes that `sacctmgr` would send.
//!
//! A record has the shape in which it is listed. Only what differs from the listed record becomes a change, so a record
//! that is sent back as it came changes nothing, and inherits what it has inherited. An absent field stays as it is.

mod account;
mod addition;
mod association;
mod builder;
mod job;
mod limits;
mod lists;
mod qos;
mod record;
mod user;

pub use addition::{added_accounts, added_users};
pub use builder::ChangeBuilder;
pub use job::{amended_jobs, amendments};
pub use lists::{ALL_LISTS, posted_lists};
