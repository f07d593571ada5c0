//! Where the operations get their records, and where they work on them.

use muster_dialect::conf::Config;
use muster_fields::Problem;
use muster_fields::accounts::Directory;
use muster_proto::wire::{AccountingPart, ListAccounting, reply, request};

use crate::rest::call::{RestCall, unexpected};

/// Runs `work` on all accounts that the caller may see.
pub(super) async fn with_directory<T: Send + 'static>(
    call: &RestCall,
    work: impl FnOnce(&Directory) -> T + Send + 'static,
) -> Result<T, Problem> {
    with_part(call, false, None, work).await
}

/// The same on at least this part of them.
pub(super) async fn with_part<T: Send + 'static>(
    call: &RestCall,
    with_deleted: bool,
    part: Option<AccountingPart>,
    work: impl FnOnce(&Directory) -> T + Send + 'static,
) -> Result<T, Problem> {
    let question = request::Body::ListAccounting(ListAccounting { with_deleted, with_use: false, part });
    let asked = call.ask(question, "Unable to query accounts").await?;
    let reply::Body::Accounting(list) = asked else { return Err(unexpected()) };
    call.in_background(move || work(&Directory::new(list))).await
}

/// The configuration in force.
pub(super) fn config(call: &RestCall) -> Config {
    call.controller.with_config(Config::clone)
}

/// As in Slurm, an empty list is no error.
pub(super) fn warn_if_empty(call: &mut RestCall, subject: &str, found: usize) {
    if found == 0 {
        call.warnings.add(format!("slurmdb_{subject}_get() found nothing"), &format!("_dump_{subject}"));
    }
}
