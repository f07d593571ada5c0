//! How a daemon protects its connections: `AuthType`, `TLSType` and their parameters.
//!
//! A daemon reads these settings when it starts. Those of a stored version must not keep it from starting, because only a running
//! daemon learns of a newer version. So it records the settings that it runs with, and may start with them again. It is then
//! protected exactly as before its restart.
//!
//! May wait: it runs before a daemon serves, or in a lane.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

use nix::unistd::{getegid, geteuid};
use serde::{Deserialize, Serialize};

use super::marker::TlsMarker;
use super::material::Tls;
use super::site::TlsSite;
use crate::credentials::{Credentials, NoAuth};
use crate::peers::identity::Role;
use crate::platform::Platform;
use crate::replace::replace_file;
use crate::slurm_key::{DaemonAuth, KeyFiles, RunFolder};

const AUTH_NONE: &str = "auth/none";

/// The settings. Their record on disk is JSON with these names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Protection {
    /// `AuthType`.
    pub auth_type: String,
    /// Whether `AuthAltTypes` names the other one of `auth/munge` and `auth/slurm`.
    pub accepts_both: bool,
    /// `AuthInfo`, by lower-case name.
    pub auth_info: BTreeMap<String, String>,
    /// `TLSType`.
    pub tls_type: String,
    /// `TLSParameters`, by lower-case name.
    pub tls_parameters: BTreeMap<String, String>,
}

/// The daemon that is protected. It reads its files as the user of this process.
#[derive(Clone, Debug)]
pub struct ProtectedDaemon<'a> {
    /// A replica or a node.
    pub role: Role,
    /// Its name in slurm.conf.
    pub name: &'a str,
    /// `ClusterName`.
    pub cluster: &'a str,
    /// Relative paths start at the directory of this file.
    pub slurm_conf: &'a Path,
    /// For `auth/slurm`.
    pub keys: KeyFiles,
    /// For `auth/slurm`.
    pub folder: RunFolder,
    /// The addresses on which it listens, as `host:port`.
    pub listen: Vec<&'a str>,
    /// The hosts of the other daemons.
    pub others: Vec<&'a str>,
    /// Whether it has run with TLS.
    pub tls_marker: TlsMarker,
}

/// What a daemon needs for its connections.
pub struct Protected {
    /// The settings that are used.
    pub protection: Protection,
    /// As `AuthType` says.
    pub credentials: Arc<dyn Credentials>,
    /// `None`: the daemon uses no TLS.
    pub tls: Option<Arc<Tls>>,
    /// Why the wanted settings are not used. `None`: they are.
    pub fault: Option<String>,
}

impl Protection {
    /// What a daemon may use if these settings, which it has from a stored version, cannot be used: those in its `record`.
    /// Without a record, its host's `own` files count. They are `None` if they are only a copy of a version.
    pub fn fallback(&self, own: Option<Self>, record: &Path) -> Option<Self> {
        if own.as_ref() == Some(self) {
            // The host itself asks for these settings, and they can be corrected there.
            return own;
        }
        match fs::read(record) {
            Ok(bytes) => serde_json::from_slice(&bytes).ok(),
            Err(why) if why.kind() == ErrorKind::NotFound => own,
            Err(_) => None,
        }
    }

    /// Records that the daemon runs with these settings.
    pub fn record_start(&self, record: &Path) {
        let text = serde_json::to_string(self).expect("all keys are texts");
        if let Err(why) = replace_file(record, &text, 0o600, None) {
            tracing::warn!("cannot record the settings of authentication and TLS: {why}");
            // Older settings may give less protection. An empty record allows none, and needs no space.
            let _ = fs::write(record, "");
        }
    }

    /// Checks that `daemon` could start with these settings, and changes nothing.
    ///
    /// # Errors
    /// The text names the setting or the file.
    pub fn check_for(&self, daemon: &ProtectedDaemon<'_>) -> Result<(), String> {
        self.certificates(daemon, &Platform::real())?;
        if self.auth_type == AUTH_NONE {
            return daemon.check_addresses();
        }
        self.auth(daemon).check_method().map_err(|why| why.to_string())
    }

    /// Uses these settings. If that fails, it uses the `earlier` ones, if there are any.
    ///
    /// # Errors
    /// Neither can be used. The text is about these settings.
    pub async fn protect(
        &self,
        daemon: &ProtectedDaemon<'_>,
        earlier: Option<Self>,
        platform: &Platform,
    ) -> Result<Protected, String> {
        let fault = match self.open(daemon, platform).await {
            Ok(protected) => return Ok(protected),
            Err(fault) => fault,
        };
        let Some(earlier) = earlier else { return Err(fault) };
        // The other addresses are from the same version. With auth/none, the daemon must still listen on loopback only.
        let alone = ProtectedDaemon { others: Vec::new(), ..daemon.clone() };
        match earlier.open(&alone, platform).await {
            Ok(protected) => Ok(Protected { fault: Some(fault), ..protected }),
            Err(_) => Err(fault),
        }
    }

    /// Whether these settings may keep out a peer that `used` lets in.
    pub fn may_exceed(&self, used: &Self) -> bool {
        !self.has_tls_of(used) || (self.auth_type != AUTH_NONE && self != used)
    }

    /// Whether both have the same `TLSType` and `TLSParameters`.
    pub fn has_tls_of(&self, other: &Self) -> bool {
        self.tls_type == other.tls_type && self.tls_parameters == other.tls_parameters
    }

    async fn open(&self, daemon: &ProtectedDaemon<'_>, platform: &Platform) -> Result<Protected, String> {
        let tls = self.certificates(daemon, platform)?;
        let credentials: Arc<dyn Credentials> = if self.auth_type == AUTH_NONE {
            daemon.check_addresses()?;
            Arc::new(NoAuth::new(geteuid().as_raw(), getegid().as_raw()))
        } else {
            self.auth(daemon).start().await.map_err(|why| why.to_string())?
        };
        daemon.tls_marker.record(&self.site(daemon));
        Ok(Protected { protection: self.clone(), credentials, tls, fault: None })
    }

    fn certificates(&self, daemon: &ProtectedDaemon<'_>, platform: &Platform) -> Result<Option<Arc<Tls>>, String> {
        let site = TlsSite { owners: &[geteuid().as_raw()], ..self.site(daemon) };
        daemon.tls_marker.check(&site)?;
        site.daemon(daemon.role, daemon.name, platform).map_err(|why| format!("TLS cannot be used: {why}"))
    }

    fn site<'a>(&'a self, daemon: &ProtectedDaemon<'a>) -> TlsSite<'a> {
        TlsSite {
            tls_type: &self.tls_type,
            parameters: &self.tls_parameters,
            slurm_conf: daemon.slurm_conf,
            cluster: daemon.cluster,
            owners: &[],
        }
    }

    fn auth(&self, daemon: &ProtectedDaemon<'_>) -> DaemonAuth<'_> {
        DaemonAuth {
            signs_with_key: self.auth_type == "auth/slurm",
            accepts_both: self.accepts_both,
            munge_socket: self.auth_info.get("socket").map(Path::new),
            keys: daemon.keys.clone(),
            folder: daemon.folder.clone(),
        }
    }
}

impl ProtectedDaemon<'_> {
    fn check_addresses(&self) -> Result<(), String> {
        let mut hosts = self.others.clone();
        for address in &self.listen {
            hosts.push(address.rsplit_once(':').map_or(address, |(host, _)| host));
        }
        NoAuth::check_loopback(&hosts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(auth_type: &str, tls_type: &str) -> Protection {
        Protection { auth_type: auth_type.to_owned(), tls_type: tls_type.to_owned(), ..Protection::default() }
    }

    fn daemon(listen: &'static str, other: &'static str) -> ProtectedDaemon<'static> {
        let slurm_conf = Path::new("/nonexistent/slurm.conf");
        ProtectedDaemon {
            role: Role::Replica,
            name: "c1",
            cluster: "protection",
            slurm_conf,
            keys: KeyFiles::beside(slurm_conf),
            folder: RunFolder::of("protection", "controller", "c1"),
            listen: vec![listen],
            others: vec![other],
            tls_marker: TlsMarker::in_folder(Path::new("/nonexistent")),
        }
    }

    #[tokio::test]
    async fn settings_that_cannot_be_used_give_way_to_those_of_the_last_start() {
        let (earlier, platform) = (settings(AUTH_NONE, ""), Platform::real());
        for (wanted, other, cause, exceeds) in [
            (settings(AUTH_NONE, "tls/s2n"), "127.0.0.2", "ca_cert.pem", true),
            (settings("auth/slurm", ""), "127.0.0.2", "slurm.key", true),
            (settings(AUTH_NONE, ""), "10.1.2.3", "These are not: 10.1.2.3", false),
        ] {
            let daemon = daemon("127.0.0.1:6817", other);
            assert!(wanted.check_for(&daemon).unwrap_err().contains(cause), "{cause}");
            assert!(wanted.protect(&daemon, None, &platform).await.is_err(), "{cause}");
            let protected = wanted.protect(&daemon, Some(earlier.clone()), &platform).await.unwrap();
            assert_eq!(protected.protection, earlier);
            assert!(protected.fault.unwrap().contains(cause), "{cause}");
            assert_eq!(wanted.may_exceed(&earlier), exceeds, "{cause}");
        }
    }

    #[tokio::test]
    async fn no_daemon_starts_with_less_protection_than_it_had() {
        let (with_tls, without, platform) = (settings(AUTH_NONE, "tls/s2n"), settings(AUTH_NONE, ""), Platform::real());
        let folder = tempfile::tempdir().unwrap();
        let record = folder.path().join("protection");
        let last = || with_tls.fallback(Some(without.clone()), &record);
        assert_eq!(last(), Some(without.clone()));
        let exposed = without.protect(&daemon("0.0.0.0:6817", "::1"), last(), &platform).await;
        assert!(exposed.is_err(), "auth/none is never used off loopback");
        without.record_start(&record);
        assert_eq!(with_tls.fallback(Some(with_tls.clone()), &record), Some(with_tls.clone()), "own files count");
        with_tls.record_start(&record);
        let lost = with_tls.protect(&daemon("127.0.0.1:6817", "::1"), last(), &platform).await;
        assert!(lost.is_err(), "lost certificates do not turn TLS off");
        fs::write(&record, "").unwrap();
        assert_eq!(last(), None);
    }
}
