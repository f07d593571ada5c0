//! `TLSParameters` of slurm.conf: Slurm's parameters, and four of Muster's own.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::error::TlsError;
use crate::home::Home;
use crate::peers::identity::Role;
use crate::peers::peer::{Clients, Rules};

/// Slurm's default: a file next to slurm.conf.
const CA_DEFAULT: &str = "ca_cert.pem";

/// The steps from no TLS to TLS. Each needs a restart of every daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Migration {
    /// No migration: TLS is used and required.
    #[default]
    Done,
    /// Both are accepted. This daemon connects without TLS.
    Accept,
    /// Both are accepted. This daemon connects with TLS.
    Dial,
}

/// The parameters, parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsWords {
    /// File with the certificates of trusted authorities.
    pub ca: PathBuf,
    /// The requirements for clients.
    pub clients: Clients,
    /// Whether TLS is required yet.
    pub migration: Migration,
    words: BTreeMap<String, String>,
    directory: PathBuf,
    /// Where the files of daemons are, if they came from the cluster.
    pub(super) home: Option<Home>,
    /// Certificates in DER form that take the place of the file `ca`.
    pub(super) given: Option<Vec<Vec<u8>>>,
}

impl TlsWords {
    /// Parses parameters by lower-case name. Relative paths start at the directory of slurm.conf.
    ///
    /// # Errors
    /// An unknown value.
    pub fn read(words: &BTreeMap<String, String>, slurm_conf: &Path) -> Result<Self, TlsError> {
        let directory = slurm_conf.parent().unwrap_or(Path::new("/")).to_owned();
        let ca = directory.join(words.get("ca_cert_file").map_or(CA_DEFAULT, String::as_str));
        let word = |name: &str| words.get(name).map(String::as_str);
        let clients = match word("muster_clients") {
            None | Some("tls") => Clients::Tls,
            Some("plain") => Clients::Plain,
            Some("mutual") => Clients::Mutual,
            Some(other) => return Err(TlsError::Words(format!("muster_clients={other}: plain, tls or mutual"))),
        };
        let migration = match word("muster_migrate") {
            None => Migration::Done,
            Some("accept") => Migration::Accept,
            Some("dial") => Migration::Dial,
            Some(other) => return Err(TlsError::Words(format!("muster_migrate={other}: accept or dial"))),
        };
        Ok(Self { ca, clients, migration, words: words.clone(), directory, home: None, given: None })
    }

    /// For a client without files, which trusts these certificates in DER form.
    pub(super) fn trusting(authorities: Vec<Vec<u8>>) -> Self {
        Self {
            // Errors name it.
            ca: "the Authority in clusters.conf".into(),
            clients: Clients::Tls,
            migration: Migration::Done,
            words: BTreeMap::new(),
            directory: PathBuf::new(),
            home: None,
            given: Some(authorities),
        }
    }

    /// The same with the files that `muster init` or `muster join` has stored for `role`.
    pub(super) fn in_home(self, home: Home, role: Role) -> Self {
        Self { ca: home.authority(role), home: Some(home), ..self }
    }

    /// Paths of a daemon's or user's certificate and key. `%n` is replaced by `name`. `None`: for a user,
    /// unless the parameters name both.
    pub fn pair(&self, role: Role, name: &str) -> Option<(PathBuf, PathBuf)> {
        if let Some(home) = self.home.as_ref().filter(|_| role != Role::Client) {
            return Some(home.pair(role));
        }
        let (cert, key) = match role {
            Role::Replica => ("ctld_cert", "ctld_cert_key"),
            Role::Node => ("slurmd_cert", "slurmd_cert_key"),
            Role::Client => ("muster_client_cert", "muster_client_cert_key"),
        };
        let file = |kind: &str| {
            let default = (role != Role::Client).then(|| format!("{kind}.pem"));
            let pattern = self.words.get(&format!("{kind}_file")).cloned().or(default)?;
            Some(self.directory.join(pattern.replace("%n", name)))
        };
        Some((file(cert)?, file(key)?))
    }

    /// The requirements for peers.
    pub fn rules(&self) -> Rules {
        let is_required = self.migration == Migration::Done;
        let clients = if is_required { self.clients } else { Clients::Plain };
        Rules { daemons: is_required, clients }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(pairs: &[(&str, &str)]) -> Result<TlsWords, TlsError> {
        let map = pairs.iter().map(|(word, value)| ((*word).to_owned(), (*value).to_owned())).collect();
        TlsWords::read(&map, Path::new("/etc/slurm/slurm.conf"))
    }

    #[test]
    fn files_have_slurms_default_names() {
        let plain = words(&[]).unwrap();
        assert_eq!(plain.ca, Path::new("/etc/slurm/ca_cert.pem"));
        let pair = ("/etc/slurm/ctld_cert.pem".into(), "/etc/slurm/ctld_cert_key.pem".into());
        assert_eq!(plain.pair(Role::Replica, "c1"), Some(pair));
        assert_eq!(plain.pair(Role::Client, "ann"), None);
        let named = [("slurmd_cert_file", "pki/%n.pem"), ("slurmd_cert_key_file", "/root/%n.key")];
        let pair = ("/etc/slurm/pki/n1.pem".into(), "/root/n1.key".into());
        assert_eq!(words(&named).unwrap().pair(Role::Node, "n1"), Some(pair));
    }

    #[test]
    fn unknown_values_are_refused_and_tls_is_required_by_default() {
        assert!(words(&[("muster_clients", "perhaps")]).is_err());
        assert!(words(&[("muster_migrate", "")]).is_err());
        assert_eq!(words(&[]).unwrap().rules(), Rules { daemons: true, clients: Clients::Tls });
        let moving = words(&[("muster_migrate", "accept"), ("muster_clients", "mutual")]).unwrap();
        assert_eq!(moving.rules(), Rules { daemons: false, clients: Clients::Plain });
    }
}
