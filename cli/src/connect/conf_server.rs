//! `SLURM_CONF_SERVER`, or SRV records in DNS: a command fetches the configuration from a controller, and stores nothing.

use std::sync::LazyLock;

use muster_channel::joining::{Applicant, JoinError, conf_servers, conf_servers_in_dns};
use muster_channel::{Home, KeyFiles, Platform};
use muster_dialect::conf::check_found_by_dns;

const DNS_RECORD: &str = "_slurmctld._tcp";

/// A command reads its configuration several times, and waits for name servers only once.
static IN_DNS: LazyLock<Option<String>> = LazyLock::new(|| conf_servers_in_dns(&Home::of_host()));

/// The controllers to ask, and what has named them. `None`: this command reads a file.
pub(crate) fn servers() -> Option<(String, &'static str)> {
    let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
    if variable("SLURM_CONF").or(variable("MUSTER_CONF")).is_some() {
        return None;
    }
    match variable("SLURM_CONF_SERVER") {
        Some(list) => Some((list, "SLURM_CONF_SERVER")),
        None => Some((IN_DNS.clone()?, DNS_RECORD)),
    }
}

/// Path and text of the files in force. `None`: this command reads a file.
pub(super) fn fetch() -> Option<Result<Vec<(String, String)>, JoinError>> {
    let (servers, source) = servers()?;
    let ask = || {
        let applicant = Applicant {
            home: Home::of_host(),
            keys: KeyFiles::of_host(),
            platform: Platform::real(),
            name: String::new(),
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let enrollment = runtime.block_on(applicant.renew(&conf_servers(&servers), true))?;
        let files: Vec<_> = enrollment.files().map(|(path, text)| (path.to_owned(), text.to_owned())).collect();
        if source == DNS_RECORD {
            check_found_by_dns(&files).map_err(JoinError::Refused)?;
        }
        Ok(files)
    };
    // On a thread of its own, because the caller may be inside of a runtime.
    Some(std::thread::scope(|scope| scope.spawn(ask).join().expect("it does not panic")))
}
