//! The configuration that a controller starts with: the stored version, with the local keys of this host's own files.
//!
//! May wait: it runs before the controller serves.

use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use muster_controller::{read_config, stored_config};
use muster_dialect::conf::{self, Config, Parsed};
use muster_proto::durable::ConfigFiles;

use super::flags::Flags;
use super::name;

/// See the module.
pub(super) struct StartConfig {
    pub(super) files: ConfigFiles,
    pub(super) config: Config,
    /// The port between controllers by the host's own files.
    pub(super) own_replica_port: u16,
    /// For the log.
    pub(super) warnings: Vec<String>,
}

impl StartConfig {
    /// Without a stored version, the host's own files count, and must have no errors.
    pub(super) fn read(path: &Path, flags: &Flags) -> Result<Self> {
        let own = read_config(path);
        if let Some(stored) = Self::stored(&own, path, flags) {
            return Ok(stored);
        }
        let Some(config) = own.config.clone() else {
            bail!("the configuration cannot be used:\n{}", own.errors().join("\n"));
        };
        let warnings = own.diagnostics.iter().map(ToString::to_string).collect();
        Ok(Self { files: own.files.into_iter().collect(), own_replica_port: config.replica_port(), config, warnings })
    }

    fn stored(own: &Parsed, path: &Path, flags: &Flags) -> Option<Self> {
        let local = own.readable()?;
        let (version, files) = stored_config(&state_dir(local, flags).ok()?)?;
        let parsed = conf::on_host(&files.texts(), own);
        let mut config = parsed.config.filter(|config| config.cluster_name == local.cluster_name)?;
        // root opens these files and becomes this user. SlurmUser can write the copy, and must not choose them.
        config.slurmctld_log_file.clone_from(&local.slurmctld_log_file);
        config.slurmctld_pid_file.clone_from(&local.slurmctld_pid_file);
        if local.setting("SlurmUser").is_some() {
            config.slurm_user.clone_from(&local.slurm_user);
        }
        config.state_save_location.clone_from(&local.state_save_location);
        let mut warnings: Vec<String> = parsed.diagnostics.iter().map(ToString::to_string).collect();
        warnings.extend(difference(own, path, version, &files));
        Some(Self { files, config, own_replica_port: local.replica_port(), warnings })
    }
}

/// The directory of this controller's store.
pub(super) fn state_dir(config: &Config, flags: &Flags) -> Result<PathBuf> {
    if let Some(dir) = &flags.state_dir {
        return Ok(std::path::absolute(dir)?);
    }
    let host = name::find(config, flags.name.as_deref())?;
    Ok(PathBuf::from(&config.state_save_location).join(&config.cluster_name).join(&host.name))
}

/// Lines for the log, if the host's `own` files at `path` have errors or say something else than this version.
pub(super) fn difference(own: &Parsed, path: &Path, version: u64, files: &ConfigFiles) -> Vec<String> {
    let (path, mut lines, in_force) = (path.display(), own.errors(), conf::fingerprints(files.iter()));
    if !lines.is_empty() {
        lines.push(format!("{path} has errors: this controller uses the stored version {version}"));
    } else if own.fingerprints().iter().any(|(name, hash)| in_force.get(name) != Some(hash)) {
        lines.push(format!(
            "{path} differs from the stored version {version}, which this controller uses: \
             \"muster config diff\" shows how, and \"scontrol reconfigure\" puts the files in force"
        ));
    }
    lines
}
