//! `add`, `modify` and `delete`: each reads its words, has the cluster plan the change, shows it, and commits it.

pub(super) mod account;
pub(super) mod cluster;
pub(super) mod coordinator;
pub(super) mod job;
pub(super) mod qos;
pub(super) mod resource;
mod rights;
pub(super) mod user;
