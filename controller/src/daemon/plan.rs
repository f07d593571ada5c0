//! The plan for the start, from the configuration and the flags. Everything is checked before anything is started.
//!
//! May wait: it runs before the controller serves.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::PathBuf;

use anyhow::{Context, Result};
use muster_channel::{AllAddresses, Home, link_flags, listen_host};
use muster_controller::Timers;
use muster_dialect::conf::{Config, ControlHost, Parsed};
use muster_proto::durable::ConfigFiles;
use nix::fcntl::OFlag;

use super::address::FallbackPorts;
use super::flags::Flags;
use super::start_config::{StartConfig, is_copy, state_dir};
use super::user::SlurmUser;
use super::{address, name, root_settings, timers};

/// See the module.
pub(super) struct Plan {
    pub(super) conf_path: PathBuf,
    pub(super) files: ConfigFiles,
    pub(super) config: Config,
    /// See [`StartConfig`].
    pub(super) beside_stored: Option<Parsed>,
    /// About the configuration, for the log.
    pub(super) warnings: Vec<String>,
    /// See [`StartConfig`].
    pub(super) notes: Vec<String>,
    pub(super) name: String,
    pub(super) listen: String,
    pub(super) replica_listen: String,
    pub(super) advertise: Option<String>,
    pub(super) controllers: Vec<String>,
    pub(super) replica_addresses: BTreeMap<String, String>,
    pub(super) replica_port: u16,
    pub(super) state_dir: PathBuf,
    pub(super) user: SlurmUser,
    pub(super) timers: Timers,
}

impl Plan {
    pub(super) fn make(flags: &Flags) -> Result<Self> {
        let conf_path = flags.conf_path();
        // Absolute, because the daemon changes its directory and reads the file again.
        let conf_path = std::path::absolute(&conf_path).with_context(|| conf_path.display().to_string())?;
        let StartConfig { files, mut config, beside_stored, mut warnings, notes } =
            StartConfig::read(&conf_path, flags)?;
        let home = Home::of_host();
        home.check_format_for(&conf_path, &config.cluster_name)?;
        if is_copy(&conf_path) && nix::unistd::geteuid().is_root() {
            warnings.extend(root_settings::pin(&home, &mut config)?);
        }
        let user = SlurmUser::find(&config.slurm_user)?;
        let host = name::find(&config, flags.name.as_deref())?.clone();
        // The user of a private cluster cannot choose the address by which the nodes know this host.
        let rule =
            if muster_channel::inside_folder().is_some() { AllAddresses::Preferred } else { AllAddresses::IfNeeded };
        let listening = ControlHost { addr: listen_host(&host.addr, rule).to_owned(), ..host.clone() };
        let keeps_privileges = user.uid.is_root() || !nix::unistd::geteuid().is_root();
        let state_dir = state_dir(&config, flags)?;
        let fallback = if is_copy(&conf_path) {
            FallbackPorts::of_last_start(&state_dir)
        } else {
            beside_stored.as_ref().and_then(Parsed::readable).map(FallbackPorts::of_own_files)
        };
        let replica_port = match &fallback {
            Some(fallback) => address::settle_ports(&mut config, fallback, &listening, keeps_privileges, &mut warnings),
            None => config.replica_port(),
        };
        let listen = flags.listen.clone().unwrap_or_else(|| address::client(&config, &listening));
        let replica_listen =
            flags.replica_listen.clone().unwrap_or_else(|| address::join(&listening.addr, replica_port));
        let others = config.slurmctld_hosts.iter().filter(|other| other.name != host.name);
        let replica_address = |other: &ControlHost| (other.name.clone(), address::replica(&config, other));
        Ok(Self {
            replica_addresses: others.clone().map(replica_address).collect(),
            replica_port,
            name: host.name.clone(),
            advertise: advertise(&listen, &host.addr),
            controllers: others.map(|other| address::client(&config, other)).collect(),
            timers: timers::of(&config),
            conf_path,
            files,
            beside_stored,
            warnings,
            notes,
            listen,
            replica_listen,
            state_dir,
            user,
            config,
        })
    }

    /// The host's own files as the start has read them. They may have errors.
    pub(super) fn own_files(&self) -> ConfigFiles {
        match &self.beside_stored {
            None => self.files.clone(),
            Some(own) => own.files.iter().cloned().collect(),
        }
    }

    /// Creates the directory. Only SlurmUser can access it.
    pub(super) fn prepare_state_dir(&self) -> Result<()> {
        self.prepare_dir(&self.state_dir)
    }

    /// The same for the daily snapshots. SlurmUser may not be allowed to create their directory.
    pub(super) fn prepare_snapshot_dir(&self) {
        if let Err(why) = self.prepare_dir(&muster_controller::daily_snapshot_dir(&self.state_dir)) {
            tracing::warn!("no daily snapshots can be saved: {why:#}");
        }
    }

    fn prepare_dir(&self, dir: &std::path::Path) -> Result<()> {
        let at = || dir.display().to_string();
        fs::create_dir_all(dir).with_context(at)?;
        let flags = link_flags(dir) | OFlag::O_DIRECTORY.bits();
        let opened = OpenOptions::new().read(true).custom_flags(flags).open(dir);
        let opened =
            opened.with_context(|| format!("{} must be a directory, or a link that belongs to root", dir.display()))?;
        if nix::unistd::geteuid().is_root() {
            nix::unistd::fchown(&opened, Some(self.user.uid), Some(self.user.gid)).with_context(at)?;
        }
        opened.set_permissions(fs::Permissions::from_mode(0o700)).with_context(at)
    }
}

/// A controller that listens on all addresses is reached at the configured one.
fn advertise(listen: &str, configured: &str) -> Option<String> {
    let host = address::host_of(listen);
    let everywhere = matches!(host, "0.0.0.0" | "[::]" | "::" | "*" | "");
    let host = if everywhere { configured } else { host };
    let bare = host.trim_start_matches('[').trim_end_matches(']');
    Some(if bare.contains(':') { format!("[{bare}]") } else { bare.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_controller_on_all_addresses_is_reached_at_the_configured_one() {
        assert_eq!(advertise("0.0.0.0:6817", "ctl1").as_deref(), Some("ctl1"));
        assert_eq!(advertise("127.0.0.1:0", "ctl1").as_deref(), Some("127.0.0.1"));
        assert_eq!(advertise("[::]:1", "fd00::1").as_deref(), Some("[fd00::1]"));
    }
}
