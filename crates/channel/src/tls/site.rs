//! Loads the certificates that slurm.conf names, or those that this host has joined with.
//!
//! May wait: it runs in a command, or before a daemon serves.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use super::certificate::Certificate;
use super::error::TlsError;
use super::material::Tls;
use super::net::TlsNet;
use super::parameters::{Migration, TlsWords};
use crate::home::Home;
use crate::peers::identity::{Identity, Role};
use crate::peers::peer::Clients;
use crate::platform::Platform;

/// Both ways on, if a cluster is to be founded on a controller without certificates.
pub const NO_CERTIFICATES_ADVICE: &str = "Do one of these:\n\
    - Make a CA: on the controller's host, run \"muster init --prepare\", start or restart muster-controller, and run \
    \"muster init\" again. A user other than root sets MUSTER_HOME to a folder for the keys.\n\
    - Do without TLS: write TLSType=tls/none into slurm.conf. Then any user of that host can pose as the controller while \
    it is down.";

/// The settings of slurm.conf that matter here, and who may own the files.
#[derive(Clone, Copy, Debug)]
pub struct TlsSite<'a> {
    /// `TLSType`. Empty: TLS if this host has joined with an authority, else none.
    pub tls_type: &'a str,
    /// `TLSParameters`, by lower-case name.
    pub parameters: &'a BTreeMap<String, String>,
    /// The file itself.
    pub slurm_conf: &'a Path,
    /// `ClusterName`.
    pub cluster: &'a str,
    /// Users besides root who may own the files.
    pub owners: &'a [u32],
}

impl TlsSite<'_> {
    /// The certificates of a daemon, if this site uses TLS.
    ///
    /// # Errors
    /// They cannot be used.
    pub fn daemon(&self, role: Role, name: &str, platform: &Platform) -> Result<Option<Arc<Tls>>, TlsError> {
        let Some(words) = self.words(role)? else { return Ok(None) };
        self.load(words, role, name, platform).map(Some)
    }

    /// The certificates of a user's command, if this site's clients use TLS.
    ///
    /// # Errors
    /// The authorities' file, or the user's own, cannot be used.
    pub fn command(&self, user: &str, platform: &Platform) -> Result<Option<Arc<Tls>>, TlsError> {
        match self.words(Role::Client)? {
            Some(words) if words.clients != Clients::Plain && words.migration == Migration::Done => {
                self.load(words, Role::Client, user, platform).map(Some)
            }
            _ => Ok(None),
        }
    }

    /// Whether the site leaves its certificates to the cluster: it neither turns TLS off nor has an authority's file.
    pub fn wants_own_authority(&self) -> bool {
        let has_file = || TlsWords::read(self.parameters, self.slurm_conf).is_ok_and(|words| words.ca.exists());
        match self.tls_type {
            "" => true,
            "tls/none" => false,
            _ => !self.parameters.contains_key("ca_cert_file") && !has_file(),
        }
    }

    /// Whether this host uses TLS.
    pub fn is_used(&self) -> bool {
        !matches!(self.tls_type, "" | "tls/none") || self.home().is_some()
    }

    /// The folder of this host, if its certificates are those that it has joined with.
    pub fn home(&self) -> Option<Home> {
        Some(Home::of_host()).filter(|home| home.has_authority_of(self.cluster) && self.wants_own_authority())
    }

    fn words(&self, role: Role) -> Result<Option<TlsWords>, TlsError> {
        let words = || TlsWords::read(self.parameters, self.slurm_conf);
        match (self.home(), self.tls_type) {
            (Some(home), _) => Ok(Some(words()?.in_home(home, role))),
            (None, "" | "tls/none") => Ok(None),
            (None, _) => words().map(Some),
        }
    }

    fn load(&self, words: TlsWords, role: Role, name: &str, platform: &Platform) -> Result<Arc<Tls>, TlsError> {
        let own = Identity::new(self.cluster, role, name).ok_or_else(|| {
            let role = role.word();
            TlsError::Words(format!(
                "cluster {:?}, {role} {name:?}: a certificate cannot have these names",
                self.cluster
            ))
        })?;
        Tls::load(words, own, self.owners, platform.wall_ms.clone())
    }
}

impl Tls {
    /// The certificates with which this host has joined as `role`, for a command. `None`: it has none, or this user may
    /// not see them.
    ///
    /// # Errors
    /// They cannot be used.
    pub fn of_home(home: &Home, role: Role, platform: &Platform) -> Result<Option<Arc<Self>>, TlsError> {
        let ((path, _), owners) = (home.pair(role), home.owners(role));
        if !path.exists() {
            return Ok(None);
        }
        let own = Certificate::read(&path, &owners)?.identity;
        let own = own.ok_or_else(|| TlsError::content(&path, "it names no member of a cluster"))?;
        let words = TlsWords::read(&BTreeMap::new(), &path)?.in_home(home.clone(), role);
        Self::load(words, own, &owners, platform.wall_ms.clone()).map(Some)
    }

    /// Accepts the certificates that this host accepts, and shows none.
    pub(crate) fn anonymous(home: &Home, cluster: &str, platform: &Platform) -> Result<Arc<Self>, TlsError> {
        let own = Identity { cluster: cluster.to_owned(), role: Role::Client, name: "command".to_owned() };
        let words = TlsWords::read(&BTreeMap::new(), home.path())?.in_home(home.clone(), Role::Client);
        Self::load(words, own, &home.owners(Role::Node), platform.wall_ms.clone())
    }
}

impl Platform {
    /// The same with connections over `tls`, if there is one.
    pub fn with_tls(self, tls: Option<&Arc<Tls>>) -> Self {
        match tls {
            Some(tls) => Self { net: Arc::new(TlsNet::new(self.net, tls.clone())), ..self },
            None => self,
        }
    }
}
