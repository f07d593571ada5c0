//! The files of a site's extensions, such as `job_submit.lua`.
//!
//! A version of the configuration has such a file if a setting uses it. It is only kept here, and never makes the version
//! invalid: older controllers must accept the same versions. `proposal.rs` checks it before a version is proposed.

use super::clusters::{self, ListedCluster};
use super::diagnostics::Findings;
use super::lexer::{self, Line};
use super::source::{SISTERS, directory_of, file_name};
use super::{Config, Value};

/// A file beside slurm.conf.
#[derive(Debug, PartialEq, Eq)]
pub struct Extension {
    pub name: &'static str,
    /// It is used if one of these keys names `plugin`.
    pub keys: &'static [&'static str],
    pub plugin: &'static str,
    /// What a script of the controllers must define. Empty for all other files.
    pub functions: &'static [&'static str],
}

pub const JOB_SUBMIT: Extension = Extension {
    name: "job_submit.lua",
    keys: &["JobSubmitPlugins"],
    plugin: "lua",
    functions: &["slurm_job_submit", "slurm_job_modify"],
};

/// For hosts that fetch their configuration. It is used unless `PlugStackConfig` names another file.
pub const PLUGSTACK: Extension = Extension { name: "plugstack.conf", keys: &[], plugin: "", functions: &[] };

/// It is used if it is there, and then replaces topology.conf.
pub const TOPOLOGY_YAML: Extension = Extension { name: "topology.yaml", ..PLUGSTACK };

/// The other clusters of the site. It is used if it is there.
pub const CLUSTERS: Extension = Extension { name: "clusters.conf", ..PLUGSTACK };

/// The settings of PMIx. It is used if it is there.
pub const MPI: Extension = Extension { name: "mpi.conf", ..PLUGSTACK };

pub const CLI_FILTER: Extension =
    Extension { name: "cli_filter.lua", keys: &["CliFilterPlugins"], plugin: "lua", functions: &[] };

pub const JOB_COMPLETION: Extension =
    Extension { name: "jobcomp.lua", keys: &["JobCompType"], plugin: "lua", functions: &["slurm_jobcomp_log_record"] };

pub const JOB_CONTAINER: Extension = Extension {
    name: "job_container.conf",
    keys: &["NamespaceType", "JobContainerType"],
    plugin: "tmpfs",
    functions: &[],
};

pub const NAMESPACE_YAML: Extension =
    Extension { name: "namespace.yaml", keys: &["NamespaceType"], plugin: "linux", functions: &[] };

pub const FEATURE_HELPERS: Extension =
    Extension { name: "helpers.conf", keys: &["NodeFeaturesPlugins"], plugin: "helpers", functions: &[] };

pub const BURST_BUFFER: Extension = Extension {
    name: "burst_buffer.lua",
    keys: &["BurstBufferType"],
    plugin: "lua",
    functions: &[
        "slurm_bb_job_process",
        "slurm_bb_pools",
        "slurm_bb_job_teardown",
        "slurm_bb_setup",
        "slurm_bb_data_in",
        "slurm_bb_test_data_in",
        "slurm_bb_real_size",
        "slurm_bb_paths",
        "slurm_bb_pre_run",
        "slurm_bb_post_run",
        "slurm_bb_data_out",
        "slurm_bb_test_data_out",
        "slurm_bb_get_status",
    ],
};

pub const BUFFER_CONF: Extension = Extension { name: "burst_buffer.conf", functions: &[], ..BURST_BUFFER };

pub const ALL: &[Extension] = &[
    JOB_SUBMIT,
    CLI_FILTER,
    JOB_COMPLETION,
    JOB_CONTAINER,
    FEATURE_HELPERS,
    PLUGSTACK,
    BURST_BUFFER,
    BUFFER_CONF,
    TOPOLOGY_YAML,
    CLUSTERS,
    MPI,
    NAMESPACE_YAML,
];

/// The text of an extension in one version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExtensionFile {
    pub extension: &'static Extension,
    pub path: String,
    pub text: String,
}

impl ExtensionFile {
    /// Whether this file is written in the language of slurm.conf, and has an `Include` line.
    pub fn has_includes(&self) -> bool {
        if ![JOB_CONTAINER, FEATURE_HELPERS, MPI].contains(self.extension) {
            return false;
        }
        let lines = lexer::lex(&self.text, 0, &|_| false, &mut Findings::default());
        lines.iter().any(|line| matches!(line, Line::Include { .. }))
    }
}

impl Config {
    /// The plug-ins that a key names, in its order and without their kind: `lua` for `job_submit/lua`.
    pub fn plugins(&self, key: &str) -> Vec<String> {
        self.setting(key).map(plugin_names).unwrap_or_default()
    }

    /// A script on each host that replaces [`CLI_FILTER`].
    pub fn cli_filter_path(&self) -> Option<String> {
        let list = self.setting("CliFilterParameters")?.to_string();
        let mut pairs = list.split(',').filter_map(|item| item.split_once('='));
        pairs.find(|(key, _)| key.eq_ignore_ascii_case("cli_filter_lua_path")).map(|(_, path)| path.to_owned())
    }

    pub fn uses(&self, extension: &Extension) -> bool {
        if *extension == CLI_FILTER && self.cli_filter_path().is_some() {
            return false;
        }
        if *extension == PLUGSTACK {
            return self.setting("PlugStackConfig").is_none_or(|it| ["", PLUGSTACK.name].contains(&&*it.to_string()));
        }
        [TOPOLOGY_YAML, CLUSTERS, MPI].contains(extension)
            || extension.keys.iter().any(|key| self.plugins(key).iter().any(|plugin| plugin == extension.plugin))
    }

    /// Whether a setting uses the file, and this version lacks it.
    pub fn lacks(&self, extension: &Extension) -> bool {
        self.uses(extension) && self.extension(extension).is_none()
    }

    /// Says which filter of `JobSubmitPlugins` cannot run, and how to mend that. No job may pass without it.
    pub fn missing_submit_filter(&self) -> Option<String> {
        if self.lacks(&JOB_SUBMIT) {
            let advice = "put it beside slurm.conf, and run \"scontrol reconfigure\"";
            return Some(format!("JobSubmitPlugins names lua, and {} is missing: {advice}", JOB_SUBMIT.name));
        }
        None
    }

    /// The clusters of `clusters.conf` besides this one. None if that file has errors.
    pub fn other_clusters(&self) -> Vec<ListedCluster> {
        let listed = self.extension(&CLUSTERS).and_then(|file| clusters::parse(&file.text).ok());
        listed.into_iter().flatten().filter(|it| !it.name.eq_ignore_ascii_case(&self.cluster_name)).collect()
    }

    /// `None`: no setting uses it, or this version lacks the file.
    pub fn extension(&self, extension: &Extension) -> Option<&ExtensionFile> {
        self.extensions.iter().find(|file| file.extension.name == extension.name)
    }
}

pub(super) fn plugin_names(value: &Value) -> Vec<String> {
    value.to_string().split_terminator(',').map(|plugin| file_name(plugin.trim()).to_ascii_lowercase()).collect()
}

/// The names of all files that a version may have beside slurm.conf and its includes.
pub fn optional_files() -> impl Iterator<Item = &'static str> {
    SISTERS.into_iter().chain(ALL.iter().map(|it| it.name))
}

/// The extension that the file at `path` is, in a version whose slurm.conf is `root`.
pub fn of_path(path: &str, root: &str) -> Option<&'static Extension> {
    ALL.iter().find(|it| path.strip_prefix(directory_of(root)) == Some(it.name))
}

/// Scripts of the controllers may hold secrets. Users and nodes do not get them.
pub fn is_private(path: &str, root: &str) -> bool {
    of_path(path, root).is_some_and(|it| !it.functions.is_empty())
}

/// Whether a version from this source has only put a changed `job_submit.lua` in force.
pub fn is_only_filter(source: &str) -> bool {
    super::file_name(source) == JOB_SUBMIT.name
}

#[cfg(test)]
mod tests {
    use super::super::{Statements, Stored, parse};
    use super::*;

    fn version(line: &str, script: &str) -> Vec<(String, String)> {
        let root = format!("ClusterName=c\nSlurmctldHost=a\n{line}\n");
        let files = [("/e/slurm.conf".to_owned(), root), ("/e/job_submit.lua".to_owned(), script.to_owned())];
        parse(&Stored(&files), "/e/slurm.conf").files
    }

    #[test]
    fn a_version_has_a_script_only_if_a_setting_uses_it() {
        assert_eq!(version("JobSubmitPlugins=throttle", "x").len(), 1);
        let files = version("JobSubmitPlugins=throttle,job_submit/lua", "no = = lua");
        let config = parse(&Stored(&files), "/e/slurm.conf").config.unwrap();
        assert_eq!(config.extension(&JOB_SUBMIT).unwrap().text, "no = = lua");
    }

    #[test]
    fn a_stored_extension_may_begin_with_a_byte_order_mark() {
        let config = super::super::tests::site_with("", &[("topology.yaml", "\u{feff}---\n")]).config.unwrap();
        assert_eq!(config.extension(&TOPOLOGY_YAML).unwrap().text, "---\n");
    }

    #[test]
    fn a_version_without_one_of_its_submit_filters_is_valid_and_names_it() {
        let missing = |line, files| super::super::tests::site_with(line, files).config.unwrap().missing_submit_filter();
        assert_eq!(missing("JobSubmitPlugins=throttle,logging", &[]), None);
        assert_eq!(missing("JobSubmitPlugins=lua", &[("job_submit.lua", "")]), None);
        assert!(
            missing("JobSubmitPlugins=throttle,job_submit/lua", &[]).unwrap().contains("job_submit.lua is missing")
        );
        assert_eq!(missing("JobSubmitPlugins=pbs", &[]), None, "it translates options, and refuses no job");
    }

    #[test]
    fn a_difference_has_the_changed_lines_of_a_script() {
        let [old, new] = ["a\nb\nc\n", "a\r\nc\r\nd"].map(|it| Statements::of(&version("JobSubmitPlugins=lua", it)));
        assert_eq!(old.diff(&new), ["- job_submit.lua:2: b", "+ job_submit.lua:3: d"]);
    }
}
