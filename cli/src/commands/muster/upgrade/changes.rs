//! The settings and files that begin to act with an upgrade, and their trial on this host.
//!
//! It asks the controllers only what all releases answer. An older release has not stored the files that it ignored, so
//! this host's own files count too.

use std::path::Path;

use muster_dialect::conf::extensions::{CLI_FILTER, ExtensionFile, PLUGSTACK};
use muster_dialect::conf::late_settings::{self, LateSetting};
use muster_dialect::conf::{Config, Parsed, Source, file_name};
use muster_proto::wire::{ListReplicas, reply, request};
use muster_spank::{Context, Plugstack, Stack};

use crate::connect::{Disk, Reach, Refusal, Site, unexpected};
use crate::request::new_config::{in_force, parse_version, read_files};

/// See the module.
#[derive(Default)]
pub(super) struct Changes {
    /// Each setting or file, and from when it acts.
    pub(super) lines: Vec<String>,
    /// The trials that have failed.
    pub(super) failures: Vec<String>,
}

impl Changes {
    pub(super) async fn of_cluster(reach: &Reach) -> Result<Self, Refusal> {
        match reach.client.call(request::Body::ListReplicas(ListReplicas {})).await {
            Ok(reply::Body::Replicas(list)) => Self::from_level(reach, list.feature_level).await,
            other => Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "the feature level")),
        }
    }

    /// `level` is the one in force.
    pub(super) async fn from_level(reach: &Reach, level: u32) -> Result<Self, Refusal> {
        let mut changes = Self::default();
        if late_settings::after(level).next().is_none() {
            return Ok(changes);
        }
        let base = in_force(reach).await?;
        let own = read_files(&Site::path(), &base);
        let versions = [own, parse_version(&base)];
        for setting in late_settings::after(level) {
            let is_set = versions.iter().filter_map(Parsed::readable).any(|config| setting.is_set(config));
            if is_set {
                let when =
                    if setting.acts_at_once { "when a host has the new programs" } else { "after upgrade finish" };
                changes.lines.push(format!("{}: {when}", setting.name));
            }
            if let Some(why) = trial(setting, &versions) {
                let name = setting.name;
                changes.failures.push(format!("{name} begins to act, and fails: {why}. Correct it, or turn it off"));
            }
        }
        Ok(changes)
    }
}

/// Why a setting or its file cannot be used. The first of the `versions` is this host's own.
fn trial(setting: &LateSetting, versions: &[Parsed; 2]) -> Option<String> {
    if setting.name == "JobCompType" {
        return versions.iter().filter_map(Parsed::readable).find_map(|config| config.feed()?.check().err());
    }
    let file = setting.file?;
    let mut faults = versions.iter().flat_map(|version| version.faults(muster_lua::check_script));
    if let Some(fault) = faults.find(|fault| file_name(&fault.file) == file.name) {
        return fault.refusal;
    }
    let own = versions[0].readable()?;
    match file {
        it if *it == PLUGSTACK => load_plugins(own).err(),
        it if *it == CLI_FILTER => read_cli_filter(own).err(),
        _ => None,
    }
}

/// Loads them as `sbatch` does, and calls none of their functions.
fn load_plugins(config: &Config) -> Result<(), String> {
    let plugstack = Plugstack::of(config, Path::new(&Site::path()));
    Stack::load(&plugstack, Context::Allocator, |_, _| {}).map(drop).map_err(|why| why.to_string())
}

/// No command of this host can submit without it.
fn read_cli_filter(config: &Config) -> Result<(), String> {
    if !config.plugins("CliFilterPlugins").iter().any(|plugin| plugin == CLI_FILTER.plugin) {
        return Ok(());
    }
    let Some(path) = config.cli_filter_path() else { return Site::required_file(CLI_FILTER.name).map(drop) };
    let text = Disk.read(&path).map_err(|why| format!("cannot read {path}: {why}"))?;
    muster_lua::check_script(&ExtensionFile { extension: &CLI_FILTER, path, text })
}
