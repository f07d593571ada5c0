//! Where the operations get their records, and where they work on them.

use muster_dialect::conf::Config;
use muster_fields::Problem;
use muster_fields::accounts::Directory;
use muster_proto::wire::{ListAccounting, reply, request};

use crate::request::Refusal;
use crate::rest::call::{RestCall, problem_of, unexpected};
use crate::rest::pieces;

/// Runs `work` on the accounts that the caller may see.
pub(super) async fn with_directory<T: Send + 'static>(
    call: &RestCall,
    with_deleted: bool,
    work: impl FnOnce(&Directory) -> T + Send + 'static,
) -> Result<T, Problem> {
    let question = request::Body::ListAccounting(ListAccounting { with_deleted, with_use: false });
    let asked = call.ask(question, "Unable to query accounts").await?;
    let reply::Body::Accounting(list) = asked else { return Err(unexpected()) };
    in_background(call, move || work(&Directory::new(list))).await
}

/// Runs long work on a thread that inherits the low priority of listings.
pub(super) async fn in_background<T: Send + 'static>(
    call: &RestCall,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Problem> {
    let result = pieces::in_background(&call.controller.settings.listing_handle(), || Ok(work())).await;
    result.map_err(|_| problem_of(Refusal::any_controller(), "This controller is stopping"))
}

/// The configuration in force.
pub(super) fn config(call: &RestCall) -> Config {
    let in_force = call.controller.member().and_then(|member| member.config());
    Config::clone(in_force.as_ref().map_or(&call.controller.local_config, |config| &config.conf))
}

/// As in Slurm, an empty list is no error.
pub(super) fn warn_if_empty<T>(call: &mut RestCall, subject: &str, found: &[T]) {
    if found.is_empty() {
        call.warnings.add(format!("slurmdb_{subject}_get() found nothing"), &format!("_dump_{subject}"));
    }
}
