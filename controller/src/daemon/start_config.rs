//! The configuration that a controller starts with: the stored version, with the local keys of this host's own files.
//!
//! May wait: it runs before the controller serves.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use muster_channel::Home;
use muster_controller::{read_config, stored_config};
use muster_dialect::conf::{self, Config, Parsed, Severity};
use muster_proto::durable::ConfigFiles;
use nix::unistd::User;

use super::flags::Flags;
use super::name;
use super::user::SlurmUser;

/// See the module.
pub(super) struct StartConfig {
    pub(super) files: ConfigFiles,
    pub(super) config: Config,
    /// The host's own files, if `files` are a stored version. `None`: they are the host's own.
    pub(super) beside_stored: Option<Parsed>,
    /// For the log.
    pub(super) warnings: Vec<String>,
    /// Likewise, but a healthy cluster may have these.
    pub(super) notes: Vec<String>,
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
        let (warnings, notes) = warnings_and_notes(&own);
        Ok(Self { files: own.files.into_iter().collect(), beside_stored: None, config, warnings, notes })
    }

    fn stored(own: &Parsed, path: &Path, flags: &Flags) -> Option<Self> {
        let local = own.readable()?;
        let directory = state_dir(local, flags).ok()?;
        let (version, files) = stored_config(&directory)?;
        let parsed = conf::on_host(&files.texts(), own);
        let (mut warnings, notes) = warnings_and_notes(&parsed);
        let mut config = parsed.config.filter(|config| config.cluster_name == local.cluster_name)?;
        // root opens these files and becomes this user. SlurmUser can write the copy, and must not choose them.
        config.slurmctld_log_file.clone_from(&local.slurmctld_log_file);
        config.slurmctld_pid_file.clone_from(&local.slurmctld_pid_file);
        config.state_save_location.clone_from(&local.state_save_location);
        let names_user = local.setting("SlurmUser").is_some();
        if names_user {
            config.slurm_user.clone_from(&local.slurm_user);
        }
        if (!names_user || is_copy(path))
            && let Err(why) = SlurmUser::find(&config.slurm_user)
            && let Some(owner) = owner_of(&directory)
        {
            warnings.push(format!("{why:#}. This controller runs as {owner}, as it did before"));
            config.slurm_user = owner;
        }
        warnings.extend(difference(own, path, version, &files));
        Some(Self { files, config, beside_stored: Some(own.clone()), warnings, notes })
    }
}

fn warnings_and_notes(parsed: &Parsed) -> (Vec<String>, Vec<String>) {
    let (mut warnings, mut notes) = (Vec::new(), Vec::new());
    for found in &parsed.diagnostics {
        let list = if found.severity == Severity::Note { &mut notes } else { &mut warnings };
        list.push(found.to_string());
    }
    (warnings, notes)
}

/// Whether this slurm.conf is the copy of a version that `muster join` has stored.
pub(super) fn is_copy(path: &Path) -> bool {
    path == Home::of_host().conf_copy()
}

/// Each start gives the state directory to the user that the controller becomes.
fn owner_of(directory: &Path) -> Option<String> {
    let uid = std::fs::metadata(directory).ok()?.uid();
    Some(User::from_uid(uid.into()).ok()??.name)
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
            "{path} differs from the stored version {version}, which stays in force unless the files have just changed: \
             \"muster config diff\" shows how, and \"scontrol reconfigure\" puts them in force"
        ));
    }
    lines
}
