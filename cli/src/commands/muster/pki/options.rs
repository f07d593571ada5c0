//! The command line of `muster pki`.

use std::path::PathBuf;

use muster_channel::tls::WARN_DAYS;
use muster_dialect::options::Opt;

use super::super::command_line::{Arguments, JSON, Subcommand, flag, valued};
use super::super::help_of;
use super::error::PkiError;
use super::run;

const DIR: Opt = valued(
    "dir",
    "DIR",
    "the directory of the certificates (default: that of ca_cert_file, else pki beside slurm.conf)",
);
const DAYS: Opt =
    valued("days", "N", "how long new certificates are valid (default: 10 years for the CA, 1 year for others)");
const WITHIN: Opt = valued("within", "DAYS", "renew certificates that expire within this many days (default: 30)");
const ALL: Opt = flag("all", "renew all certificates");
/// The options of the subcommands that make new certificates.
const MAKING: &[Opt] = &[DIR, DAYS];

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("pki", |_| help_of("pki")),
    Subcommand::new("pki help", |_| help_of("pki")),
    Subcommand::new("pki init", run).about("", "create the certificate authority (CA) of this cluster").options(MAKING),
    Subcommand::new("pki issue all", run)
        .about("", "create the certificates that controllers and nodes of slurm.conf lack")
        .options(MAKING),
    Subcommand::new("pki issue", run)
        .about("ROLE NAMES...", "create certificates for a ROLE: replica (controllers), node or client (users)")
        .options(MAKING),
    Subcommand::new("pki renew", run)
        .about("", "renew certificates that expire soon, and the CA certificate")
        .options(&[DIR, DAYS, WITHIN, ALL]),
    Subcommand::new("pki status", run)
        .about("", "list the certificates, and when they expire")
        .exit_codes("1 if a certificate expires within 30 days")
        .options(&[DIR, JSON]),
];

/// Longest validity, days: 30 years.
const DAYS_MAX: u64 = 30 * 365;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Options {
    pub(super) dir: Option<PathBuf>,
    /// Validity of what is made.
    pub(super) days: Option<u64>,
    /// Renew certificates that expire within this number of days.
    pub(super) within: Option<u64>,
    pub(super) all: bool,
}

impl Options {
    pub(super) fn read(arguments: &Arguments<'_>) -> Result<Self, PkiError> {
        // The subcommands share this function, and each takes only some of the options.
        let value = |long: &str| if arguments.is_known(long) { arguments.value(long) } else { None };
        let dir = value("dir").map(std::path::absolute).transpose();
        Ok(Self {
            dir: dir.map_err(|why| PkiError::Usage(format!("--dir: {why}")))?,
            days: value("days").map(|text| days("--days", text)).transpose()?.map(|days| days.max(1)),
            within: value("within").map(|text| days("--within", text)).transpose()?,
            all: value("all").is_some(),
        })
    }

    pub(super) fn within_days(&self) -> u64 {
        self.within.unwrap_or(WARN_DAYS)
    }
}

fn days(option: &str, text: &str) -> Result<u64, PkiError> {
    let days = text.parse().ok().filter(|days| *days <= DAYS_MAX);
    days.ok_or_else(|| PkiError::Usage(format!("{option} {text}: a number of days up to {DAYS_MAX}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_may_stand_anywhere_and_nonsense_is_refused() {
        let read = |words: &[&str]| Options::read(&Arguments::read(words).unwrap());
        let options = read(&["pki", "issue", "--days", "7", "node", "n1", "--dir", "/x"]).unwrap();
        assert_eq!((options.days, options.dir), (Some(7), Some("/x".into())));
        for bad in ["--days=-1", "--days=999999"] {
            assert!(read(&["pki", "init", bad]).is_err(), "{bad}");
        }
    }
}
