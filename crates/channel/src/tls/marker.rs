//! A daemon remembers that it has used the certificates with which its host has joined.
//!
//! Without `TLSType`, only the presence of these files turns TLS on, so their loss would turn it off. The marker lies
//! apart from them, and only `TLSType=tls/none` removes it.
//!
//! May wait: it runs before a daemon serves, or in a lane.

use std::fs;
use std::path::{Path, PathBuf};

use super::site::TlsSite;
use crate::home::Home;
use crate::replace::replace_file;

/// A file with the name of the cluster.
#[derive(Clone, Debug)]
pub struct TlsMarker(PathBuf);

impl TlsMarker {
    /// The marker of the daemon that keeps its files in `folder`.
    pub fn in_folder(folder: &Path) -> Self {
        Self(folder.join("had_tls"))
    }

    /// Checks that the daemon would not lose TLS by accident.
    ///
    /// # Errors
    /// The text names the missing files, and both ways to go on.
    pub fn check(&self, site: &TlsSite<'_>) -> Result<(), String> {
        if !site.tls_type.is_empty() || site.is_used() || !self.is_set_for(site.cluster) {
            return Ok(());
        }
        Err(format!(
            "this daemon has run with TLS, and {} now lacks cluster.name or pki/ca_cert.pem of cluster {}. Put the files \
             back, or run \"muster join\". To run without TLS, set TLSType=tls/none, or remove {}",
            Home::of_host().path().display(),
            site.cluster,
            self.0.display()
        ))
    }

    /// Records that the daemon runs with the settings of `site`.
    pub fn record(&self, site: &TlsSite<'_>) {
        let recorded = if site.home().is_some() {
            replace_file(&self.0, format!("{}\n", site.cluster), 0o644, None).map(drop)
        } else if site.tls_type == "tls/none" && self.is_set_for(site.cluster) {
            fs::remove_file(&self.0)
        } else {
            return;
        };
        if let Err(why) = recorded {
            tracing::warn!("cannot record whether this daemon uses TLS: {why}");
        }
    }

    fn is_set_for(&self, cluster: &str) -> bool {
        fs::read_to_string(&self.0).is_ok_and(|name| name.trim_end() == cluster)
    }
}
