//! `muster pki`: certificates for a site that has no authority of its own.
//!
//! ```text
//! DIR/ca_cert.pem, ca_cert_key.pem            the CA; its key stays where `muster pki` runs
//! DIR/replica/NAME_cert.pem, _cert_key.pem    one pair for each controller, node and user
//! DIR/node/…, DIR/client/…
//! ```
//!
//! These commands do not contact the cluster. Daemons notice changed files by themselves. A site with a CA of its own
//! does not need them: a certificate only has to contain the URI `muster://CLUSTER/ROLE/NAME`.

mod authority;
mod error;
mod issue;
mod options;
mod place;
mod renew;
mod status;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use self::error::PkiError;
use self::options::Options;
pub(super) use self::options::SUBCOMMANDS;
use super::command_line::Arguments;
use super::{REPORTER, with_configuration};
use crate::connect::Site;

/// A site with the directory of its certificates.
struct Pki<'a> {
    site: &'a Site,
    dir: PathBuf,
    options: Options,
}

fn run(arguments: &Arguments<'_>) -> u8 {
    with_configuration(|site| carried_out(site, arguments).unwrap_or_else(|error| super::told(&error.to_string())))
}

fn carried_out(site: &Site, arguments: &Arguments<'_>) -> Result<u8, PkiError> {
    let options = Options::read(arguments)?;
    let dir = options.dir.clone().unwrap_or_else(|| default_dir(site));
    let pki = Pki { site, dir, options };
    match (arguments.subcommand.name, &arguments.operands[..]) {
        ("pki init", _) => pki.init(),
        ("pki renew", _) => pki.renew(),
        ("pki status", _) => pki.status(arguments.json()),
        (_, [role, names @ ..]) => pki.issue(role, names),
        (_, []) => pki.issue_all(),
    }
}

fn default_dir(site: &Site) -> PathBuf {
    let conf = site.files.first().map_or("", |(path, _)| path.as_str());
    let beside = Path::new(conf).parent().unwrap_or(Path::new("/"));
    let named = site.config.tls_parameters.get("ca_cert_file").map(|file| beside.join(file));
    named.as_deref().and_then(Path::parent).map_or_else(|| beside.join("pki"), Path::to_owned)
}

fn now_s() -> u64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since.map_or(0, |since| since.as_secs())
}

fn inform(line: &str) {
    REPORTER.info(line);
}
