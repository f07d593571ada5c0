//! `muster join`, `muster renew`, `muster token`, `muster revoke`, `muster ca`, the move of a node, and what `muster init` does for its own
//! host. See docs/operating/install.md.

pub(super) mod ca;
mod confirm;
pub(super) mod founder;
pub(super) mod join;
mod move_back;
mod move_in;
pub(super) mod move_node;
mod remains;
pub(super) mod renew;
pub(super) mod revoke;
mod store;
mod system;
pub(super) mod token;
mod unit;

use muster_channel::joining::Applicant;
use muster_channel::{Home, KeyFiles, Platform};

/// This host, as it asks the cluster. `name` may be empty.
fn applicant(name: &str) -> Applicant {
    Applicant { home: Home::of_host(), keys: KeyFiles::of_host(), platform: Platform::real(), name: name.to_owned() }
}

/// Prints the text, or the error. Returns the exit code.
fn report(result: Result<String, String>) -> u8 {
    match result {
        Ok(text) => super::print(&text),
        Err(why) => super::told(&why),
    }
}
