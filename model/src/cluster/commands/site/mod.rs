//! The cluster itself: configuration, controllers, generations.

mod authority;
mod automation;
mod changed_settings;
pub(crate) mod configure;
pub(crate) mod generation;
mod join_tokens;
mod lift;
mod logging;
mod power_exclusions;
mod power_rules;
pub(crate) mod replicas;
pub(crate) mod requests;
mod reset;
mod revoke_host;
mod set_time_back;
pub(crate) mod skip_entry;
mod triggers;
mod trust;
