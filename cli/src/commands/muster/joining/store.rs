//! Stores what the cluster has given this host.

use muster_channel::Home;
use muster_channel::joining::{Enrollment, Owners};
use muster_dialect::conf::{self, Config, Stored};
use nix::unistd::{User, geteuid};

use crate::connect::now_ms;

/// What was not on this host before.
#[derive(Clone, Copy)]
pub(super) struct News {
    /// Membership, a key or a certificate.
    pub(super) identity: bool,
    pub(super) configuration: bool,
}

/// The caller holds the lock of `home`.
pub(super) fn store(home: &Home, enrollment: &Enrollment) -> Result<News, String> {
    let Enrollment { cluster, enrolled, keys, .. } = enrollment;
    let files = conf::relocate(enrollment.files(), cluster);
    let config = conf::parse_globals(&Stored(&files), "slurm.conf").config;
    let config =
        config.ok_or("this program cannot read the cluster's configuration: install the controllers' version")?;
    let owners = owners(&config, !enrolled.controller.is_empty(), !enrolled.node.is_empty())?;
    let write = || {
        let certificates = keys.store(home, enrolled, owners, now_ms() / 1000)?;
        let configuration = home.store_conf(&files)?;
        Ok(News { identity: home.store_cluster(cluster)? || certificates, configuration })
    };
    write().map_err(|why: std::io::Error| why.to_string())
}

/// Only root can give files away.
fn owners(config: &Config, is_controller: bool, is_node: bool) -> Result<Owners, String> {
    let uid = |key: &str, name: &str, is_needed: bool| match is_needed && geteuid().is_root() {
        false => Ok(None),
        true => match User::from_name(name) {
            Ok(Some(user)) => Ok(Some(user.uid.as_raw())),
            _ => Err(format!("{key}={name} does not exist on this host: make it, with the uid that it has elsewhere")),
        },
    };
    Ok(Owners {
        controller: uid("SlurmUser", &config.slurm_user, is_controller)?,
        node: uid("SlurmdUser", &config.slurmd_user, is_node)?,
    })
}

/// The lock of this host's files.
pub(super) fn lock(home: &Home) -> Result<std::fs::File, String> {
    home.lock().map_err(|why| match why.kind() {
        std::io::ErrorKind::InvalidData => why.to_string(),
        _ => format!("{why}: run this as root"),
    })
}
