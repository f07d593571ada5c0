//! The limit of open files.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Raises it as far as this process is allowed to. Each connection is an open file, and so is each file of the store. Service
/// managers and shells start processes with a limit of 1,024.
pub(super) fn raise_limit() {
    let allowed = getrlimit(Resource::Nofile);
    if let Err(why) = setrlimit(Resource::Nofile, Rlimit { current: allowed.maximum, ..allowed }) {
        tracing::warn!(%why, "cannot raise the limit of open files, which bounds the number of connections");
    }
}
