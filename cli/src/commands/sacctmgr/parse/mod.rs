//! From the words of a command to typed changes and conditions. Nothing here asks the cluster or prints.

pub(super) mod account;
pub(super) mod cluster;
pub(super) mod conditions;
pub(super) mod coordinator;
pub(super) mod limits;
pub(super) mod qos;
pub(super) mod resource;
pub(super) mod settings;
pub(super) mod statement;
pub(super) mod user;
pub(super) mod word;
