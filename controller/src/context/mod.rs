//! The context that requests and duties use.
//!
//! A controller starts with a [`ControllerContext`]. It never founds a cluster and never votes by itself. It gets a
//! [`ReplicaContext`] in one of three ways: its store already belongs to a replica, `muster init` founds the cluster here, or a leader
//! admits it.

mod admin_hosts;
mod controller;
mod fallback;
mod lost_entries;
mod peers;
mod repair_requests;
mod replica;
mod site_programs;
mod web_addresses;

pub(crate) use admin_hosts::AdminHosts;
pub(crate) use controller::{ControllerContext, ControllerParts, LocalStore};
pub(crate) use peers::{SILENCE, Successor};
pub(crate) use replica::ReplicaContext;
pub(crate) use web_addresses::{WebAddress, web_addresses};
