//! The cluster's configuration on this host, with the addresses of its controllers.
//!
//! The root file is `SLURM_CONF`, else in a job `MUSTER_CONF`, else `/etc/slurm/slurm.conf`, else the copy that
//! `muster join` has stored. Includes and sister files are also read from disk here, and parsed by `dialect`.

use std::io::{self, IsTerminal};
use std::net::{SocketAddr, UdpSocket};
use std::sync::{Arc, Once};

use muster_channel::tls::TlsError;
use muster_channel::{CredentialError, Names, look_up};
use muster_dialect::address;
use muster_dialect::conf::{self, Config};
use thiserror::Error;

use super::cluster_list::OtherCluster;
use super::{Reporter, os_error, to_stderr};

/// Why there is no cluster to talk to.
#[derive(Debug, Error)]
pub(crate) enum SiteError {
    /// No file, or unreadable.
    #[error("cannot read {path}: {why}")]
    Unreadable { path: String, why: String },
    /// The errors of the configuration reader, one on each line.
    #[error("{0}")]
    Invalid(String),
    /// munge cannot be used.
    #[error(transparent)]
    Credential(#[from] CredentialError),
    /// Certificates cannot be used.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// Slurm has it, this version does not.
    #[error("AuthType={0}: not supported by this version")]
    Auth(String),
    /// Another cluster could use the token in the name of its owner.
    #[error("SLURM_JWT is not sent to another cluster. Unset it, or use that cluster's own slurm.conf")]
    TokenForOther,
}

impl SiteError {
    /// Tells the user as Slurm does, and gives the exit code.
    pub(crate) fn report(&self, reporter: Reporter) -> u8 {
        reporter.error(&self.to_string());
        match self {
            Self::Unreadable { .. } => reporter.fatal("Could not establish a configuration source"),
            Self::Invalid(_) => reporter.fatal("Unable to process configuration file"),
            Self::Credential(_) | Self::Tls(_) | Self::Auth(_) | Self::TokenForOther => {}
        }
        1
    }
}

/// The configuration, with the text of its files.
#[derive(Clone, Debug)]
pub(crate) struct Site {
    pub config: Config,
    /// Path and text: slurm.conf first, includes and, where all was read or fetched, sister files after it.
    pub files: Vec<(String, String)>,
    /// `None`: this is the cluster of the host.
    pub other: Option<Arc<OtherCluster>>,
}

/// Reads files from disk for `dialect`.
pub(crate) struct Disk;

impl conf::Source for Disk {
    fn read(&self, path: &str) -> Result<String, String> {
        muster_channel::read_configuration(path).map_err(|error| os_error(&error))
    }

    fn read_if_present(&self, path: &str) -> Result<Option<String>, String> {
        muster_channel::read_optional_configuration(path).map_err(|error| os_error(&error))
    }

    fn is_on_disk(&self) -> bool {
        true
    }
}

impl Site {
    /// The node that a user means by `localhost`. Other names stay as they are.
    pub(crate) fn node_name(&self, name: &str) -> String {
        if name != "localhost" {
            return name.to_owned();
        }
        // Prologs and epilogs have this variable. It is right also if several nodes share a host.
        std::env::var("SLURMD_NODENAME").unwrap_or_else(|_| {
            let host = super::Here::look(&[]).host;
            let own = self.config.nodes.iter().find(|node| node.hostname.split('.').next() == Some(&host));
            own.map_or(host.clone(), |node| node.name.clone())
        })
    }

    /// Reads the parts of the configuration that most commands need: everything except nodes, partitions and sister
    /// files. Commands get those from the cluster.
    ///
    /// # Errors
    /// The file does not exist, or has errors.
    pub(crate) fn read() -> Result<Self, SiteError> {
        Self::fetched(conf::parse_globals).unwrap_or_else(|| Self::read_from(&Self::path(), conf::parse_globals))
    }

    /// Reads the complete configuration.
    ///
    /// # Errors
    /// The file does not exist, or has errors.
    pub(crate) fn read_all() -> Result<Self, SiteError> {
        Self::fetched(conf::parse).unwrap_or_else(|| Self::read_all_from(&Self::path()))
    }

    fn fetched(parse: impl Fn(&dyn conf::Source, &str) -> conf::Parsed) -> Option<Result<Self, SiteError>> {
        let (_, source) = super::conf_server::servers()?;
        let unreadable = |why: String| SiteError::Unreadable { path: source.to_owned(), why };
        Some(super::conf_server::fetch()?.map_err(|why| unreadable(why.to_string())).and_then(|files| {
            let parsed = parse(&conf::Stored(&files), files.first().map_or("", |(path, _)| path));
            let config = parsed.config.ok_or_else(|| unreadable("its configuration is too new".to_owned()))?;
            Ok(Self { config, files, other: None })
        }))
    }

    /// The same, from this slurm.conf.
    ///
    /// # Errors
    /// The file does not exist, or has errors.
    pub(crate) fn read_all_from(path: &str) -> Result<Self, SiteError> {
        Self::read_from(path, conf::parse)
    }

    /// The path of this host's slurm.conf.
    pub(crate) fn path() -> String {
        let path = ["SLURM_CONF", "MUSTER_CONF"]
            .iter()
            .filter_map(|name| std::env::var(name).ok())
            .find(|path| !path.is_empty());
        path.unwrap_or_else(|| muster_channel::Home::of_host().slurm_conf().to_string_lossy().into_owned())
    }

    /// Path and text of a file that must be beside slurm.conf.
    pub(crate) fn required_file(name: &str) -> Result<(String, String), String> {
        if let Some(fetched) = super::conf_server::fetch() {
            let files = fetched.map_err(|why| why.to_string())?;
            let file = files.into_iter().find(|(path, _)| conf::file_name(path) == name);
            return file.ok_or_else(|| format!("the cluster's configuration lacks {name}"));
        }
        let root = Self::path();
        let path = format!("{}{name}", conf::directory_of(&root));
        match muster_channel::read_configuration(&path) {
            Ok(text) => Ok((path, text)),
            Err(error) => Err(format!("cannot read {path}: {}", os_error(&error))),
        }
    }

    fn read_from(path: &str, parse: impl Fn(&dyn conf::Source, &str) -> conf::Parsed) -> Result<Self, SiteError> {
        if let Err(error) = std::fs::File::open(path) {
            return Err(SiteError::Unreadable { path: path.to_owned(), why: os_error(&error) });
        }
        let parsed = parse(&Disk, path);
        let errors = parsed.errors();
        let config = parsed.config.or_else(|| parsed.partial.filter(|config| goes_on_despite(&errors, config)));
        let cluster = config.as_ref().map_or("", |config| &config.cluster_name);
        let usable = muster_channel::Home::of_host().check_format_for(path.as_ref(), cluster);
        usable.map_err(|why| SiteError::Invalid(why.to_string()))?;
        let config = config.ok_or_else(|| SiteError::Invalid(errors.join("\n")))?;
        Ok(Self { config, files: parsed.files, other: None })
    }

    /// Client doors of the controllers, in the order of the configuration: name, `host:port`.
    #[must_use]
    pub(crate) fn controllers(&self) -> Vec<(String, String)> {
        let port = self.config.slurmctld_ports.0;
        let hosts = self.config.slurmctld_hosts.iter();
        hosts.map(|host| (host.name.clone(), address::join(&host.addr, port))).collect()
    }

    /// Names of the controllers. A credential is only valid at the controller that it names.
    pub(crate) fn names(&self) -> Names {
        Names::of(self.controllers())
    }

    /// This host's address as the cluster sees it: that of the way to the first controller that has one.
    pub(crate) async fn own_address(&self) -> Option<String> {
        let towards = |places: &[SocketAddr], any: &str| {
            let socket = UdpSocket::bind(any).ok()?;
            // Nothing is sent: this asks for the route.
            socket.connect(places).ok()?;
            Some(socket.local_addr().ok()?.ip().to_string())
        };
        for (_, address) in self.controllers() {
            let Ok(places) = look_up(&address).await else { continue };
            if let Some(own) = towards(&places, "0.0.0.0:0").or_else(|| towards(&places, "[::]:0")) {
                return Some(own);
            }
        }
        None
    }

    /// A number in `SchedulerParameters`.
    #[must_use]
    pub(crate) fn scheduler_number(&self, word: &str) -> Option<u64> {
        self.config.scheduler_parameters.get(word).and_then(|value| value.parse().ok())
    }
}

/// Whether a command works with the rest of a file that has errors. The cluster decides by its own version, so the file
/// only has to lead there. A mistake about TLS stops the command: it must not send in plain text what should be encrypted.
fn goes_on_despite(errors: &[String], rest: &Config) -> bool {
    static WARNED: Once = Once::new();
    let is_about_tls =
        |line: &String| line.split_once(": error: ").is_some_and(|(_, text)| text.to_uppercase().contains("TLS"));
    if rest.cluster_name.is_empty() || rest.slurmctld_hosts.is_empty() || errors.iter().any(is_about_tls) {
        return false;
    }
    // Scripts parse what commands print.
    if let Some(first) = errors.first().filter(|_| io::stderr().is_terminal()) {
        WARNED.call_once(|| to_stderr(&format!("warning: the command goes on despite {first}\n")));
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_file_is_named() {
        let error = Site::read_from("/no/such/slurm.conf", conf::parse).expect_err("there is none");
        assert_eq!(error.to_string(), "cannot read /no/such/slurm.conf: No such file or directory");
    }

    #[tokio::test]
    async fn controllers_are_reached_at_their_address_and_port() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("slurm.conf");
        let text = "ClusterName=c\nSlurmctldHost=a(127.0.0.1)\nSlurmctldHost=b\nSlurmctldPort=7001\nAuthType=auth/none\n\
                    NodeName=n1\nPartitionName=p Nodes=n1 Default=YES\n";
        std::fs::write(&path, text).expect("writable");
        let site = Site::read_from(&path.to_string_lossy(), conf::parse_globals).expect("it is valid");
        let expected = [("a".to_owned(), "127.0.0.1:7001".to_owned()), ("b".to_owned(), "b:7001".to_owned())];
        assert_eq!(site.controllers(), expected);
        assert_eq!(site.own_address().await, Some("127.0.0.1".to_owned()));
        assert_eq!(site.files.len(), 1);
    }
}
