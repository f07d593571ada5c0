//! The language of `slurm.conf` and its sister files `gres.conf`, `cgroup.conf`, `oci.conf`, `topology.conf` and
//! `fence.conf`.
//!
//! ```text
//! Source ─► include ─► lexer ─► lines of pairs ─► fields (by the tables of `keys`) ─► globals, nodes,
//!           (all files)                                                               partitions … ─► check ─► Config
//!                                    every step notes its findings, none stops at the first ─────────► Diagnostics
//! ```
//!
//! [`parse`] is a pure function of the files' text: a replica that parses the stored [`Parsed::files`] gets the same
//! [`Config`]. Nothing is looked up here: no users, no host names, no environment.
//!
//! Nothing is silently ignored. Unknown or invalid text is an error. An obsolete key causes a warning with its
//! replacement. A key that this version does not use causes a note.

mod api;
mod assemble;
mod auth;
mod burst_buffer;
mod cgroup;
mod check;
mod choices;
pub mod clusters;
mod config;
mod controllers;
mod cpus;
mod diagnostics;
mod dropped;
mod dynamic;
mod energy;
pub mod extensions;
mod feed;
mod fence;
mod fence_keys;
mod fields;
mod file_text;
mod fingerprint;
mod globals;
mod gres;
mod host_files;
mod hosts;
mod implied;
mod include;
mod job_container;
mod keys;
mod later;
mod lexer;
pub mod logging;
mod membership;
mod mpi;
mod namespace_yaml;
mod node_features;
mod node_gres;
mod node_sets;
mod nodes;
mod obsolete;
mod oci;
pub mod parameters;
mod partitions;
mod power;
mod power_actions;
mod proof;
mod proposal;
mod public_fence;
mod relocate;
mod restarts;
mod retention;
mod secrets;
mod select;
mod sent_scripts;
pub mod show;
mod snapshot_schedule;
mod source;
mod spec_cores;
mod spelling;
mod stale;
mod statements;
pub mod survey;
mod topologies;
mod topology;
mod topology_yaml;
mod unsupported;
mod value;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

pub use auth::check_found_by_dns;
pub use burst_buffer::BufferConf;
pub use cgroup::CgroupConf;
pub use choices::{
    AccountingEnforce, AccountingStorage, Consumable, ControlHost, EnforcePartLimits, HealthCheck, License, MemoryPer,
    NodeSet, Priority, PriorityType, PrologFlags, SchedulerType, Scripts, SelectParameters, SelectType,
};
pub use config::Config;
pub use diagnostics::{Diagnostic, Outcome, Severity};
pub use dynamic::{NodeKeys, node_keys};
pub use energy::{ACCT_GATHER_CONF, ENERGY_PERIOD_S_MAX, EnergyConf, InletSensor};
pub use feed::Feed;
pub use fence::{FenceConf, FenceDevice};
pub use fence_keys::{FENCE_KEYS, FENCE_LEVELS_MAX, FenceKey};
pub use file_text::{check_file_text, text_of_file};
pub use fingerprint::{MAIN_FILE, fingerprints};
pub use gres::GresConf;
pub use host_files::{LOCAL_KEYS, local_files, on_host};
pub use hosts::NODES_MAX;
pub use job_container::{JobContainer, JobContainerFile, NamespaceScript};
pub use keys::{Key, Support, global_keys, partition_key};
pub use mpi::MpiConf;
pub use node_features::{FeatureHelpers, FeatureLine};
pub use node_gres::NodeGres;
pub use nodes::{ConfiguredState, NodeConf};
pub use oci::OciConf;
pub use partitions::{Allow, OverSubscribe, PartitionConf, PartitionState};
pub use power::{POWER_EXCLUSIONS, PowerConf, PowerTimes};
pub use proof::Proof;
pub use proposal::CheckScript;
pub use public_fence::complete_fence_text;
pub use relocate::relocate;
pub use restarts::needed_restarts;
pub use retention::{PurgeAge, Records, Retention};
pub use secrets::{HIDDEN_PASSWORD, public_files};
pub use snapshot_schedule::SnapshotSchedule;
pub use source::{SISTERS, Source, Stored, directory_of, file_name};
pub use stale::{Origin, PastVersion};
pub use statements::Statements;
pub use topologies::{NamedTopology, NodePlaces, Topologies, TopologyKind};
pub use topology::{Switch, TopologyConf};
pub use value::{Kind, Value};

use diagnostics::{Findings, Place};
use include::Library;
use lexer::Pair;
use node_sets::Members;
use nodes::{Nodes, Surroundings};
use partitions::Partitions;

/// The result of reading a configuration.
#[derive(Clone, Debug, PartialEq)]
pub struct Parsed {
    /// The configuration, unless a diagnostic is an error.
    pub config: Option<Config>,
    /// If there are errors: what the lines without errors say. Enough to find the cluster, but never put in force.
    pub partial: Option<Config>,
    /// All findings, in the order of the files.
    pub diagnostics: Vec<Diagnostic>,
    /// Path and text of every file that was read, includes and sister files too: together one version.
    pub files: Vec<(String, String)>,
}

impl Parsed {
    /// Of a host that has no files of its own.
    pub const NONE: Self = Self { config: None, partial: None, diagnostics: Vec::new(), files: Vec::new() };

    /// The errors, each as a line.
    pub fn errors(&self) -> Vec<String> {
        self.diagnostics.iter().filter(|found| found.severity == Severity::Error).map(ToString::to_string).collect()
    }

    /// The configuration, or what is left of it without the lines that have errors.
    pub fn readable(&self) -> Option<&Config> {
        self.config.as_ref().or(self.partial.as_ref())
    }

    /// See [`fingerprints`]. Files with errors have none.
    pub fn fingerprints(&self) -> std::collections::BTreeMap<String, u64> {
        let files = self.files.iter().filter(|_| self.config.is_some());
        fingerprints(files.map(|(path, text)| (&path[..], &text[..])))
    }
}

/// Reads the configuration whose root file is `root_path`.
pub fn parse(source: &dyn Source, root_path: &str) -> Parsed {
    parse_changed(source, root_path, &BTreeMap::new(), &[])
}

/// The same with other values for some global keys. An empty value means that the key is not set.
/// The `dynamic` nodes follow those of the files.
pub fn parse_changed(
    source: &dyn Source,
    root_path: &str,
    keys: &BTreeMap<String, String>,
    dynamic: &[&NodeKeys],
) -> Parsed {
    parse_within(Scope::Everything, source, root_path, keys, dynamic)
}

/// The same for a command that asks the cluster about everything else: keys on lines of their own, and includes. Lines that
/// begin with `NodeName`, `PartitionName` and the like, and the sister files, are neither read nor checked; what they
/// would give is empty in the [`Config`].
pub fn parse_globals(source: &dyn Source, root_path: &str) -> Parsed {
    parse_within(Scope::Globals, source, root_path, &BTreeMap::new(), &[])
}

/// How much is read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Everything,
    Globals,
}

fn parse_within(
    scope: Scope,
    source: &dyn Source,
    root_path: &str,
    changed: &BTreeMap<String, String>,
    dynamic: &[&NodeKeys],
) -> Parsed {
    let mut findings = Findings::default();
    let mut library = Library::new(source, root_path, &keys::is_known);
    let lines = library.read_root(root_path, &mut findings);
    let config =
        lines.map(|lines| read_all(scope, &mut library, Lines::sort(lines).with(changed, dynamic), &mut findings));
    let mut files = library.into_files();
    file_text::report(&mut files, source.is_on_disk(), &mut findings);
    let (config, partial) = if findings.has_errors() { (None, config) } else { (config, None) };
    Parsed { config, partial, diagnostics: findings.into_list(), files }
}

fn read_all(scope: Scope, library: &mut Library<'_>, mut lines: Lines, findings: &mut Findings) -> Config {
    if scope == Scope::Globals {
        lines = Lines { globals: lines.globals, ..Lines::default() };
    }
    let mut partitions = Partitions::of(library.source);
    let mut sister = |name: &str, findings: &mut Findings| match scope {
        Scope::Everything => library.read_sister(name, findings),
        Scope::Globals => Vec::new(),
    };
    let top = Place { file: 0, line: 1, column: 1 };
    let globals = globals::Globals::read(&lines.globals, top, findings);
    parameters::check_values(&globals, findings);
    parameters::report_switch_words(&globals, findings);
    let gres_types = globals.list("GresTypes");
    let slurmd_port = u16::try_from(globals.number("SlurmdPort")).unwrap_or_default();
    let around = Surroundings { slurmd_port, gres_types: &gres_types };
    let mut nodes = Nodes::default();
    lines.nodes.iter().for_each(|pairs| nodes.read(pairs, &around, findings));
    lines.down.iter().for_each(|pairs| nodes.read_down(pairs, findings));
    nodes.read_dynamic(&lines.dynamic, &around, findings);
    let mut node_sets = Vec::new();
    for pairs in &lines.node_sets {
        node_sets.extend(node_sets::read(pairs, &nodes, &node_sets, findings));
    }
    let members = Members { nodes: &nodes, sets: &node_sets };
    let root_barred = globals.is_on("DisableRootJobs");
    lines.partitions.iter().for_each(|pairs| partitions.read(pairs, &members, root_barred, findings));
    lines.report_unused(findings);
    let gres = gres::read(&sister("gres.conf", findings), &nodes, &gres_types, findings);
    let constrains = globals.list("TaskPlugin").iter().any(|plugin| plugin.ends_with("cgroup"));
    let cgroup = cgroup::read(&sister("cgroup.conf", findings), constrains, findings);
    let topology = topology::read(&sister("topology.conf", findings), &nodes, findings);
    let slurmd_timeout_s = globals.number("SlurmdTimeout");
    let fence = fence::read(&sister("fence.conf", findings), &nodes, slurmd_timeout_s, findings);
    let places = check::Places::of(&globals, partitions.places.clone(), top);
    let parts = assemble::Parts { globals, nodes, node_sets, partitions, gres, cgroup, topology, fence };
    let mut config = parts.assemble(findings);
    for pairs in &lines.power_actions {
        power_actions::read(pairs, &mut config, findings);
    }
    config.oci = oci::read(&sister("oci.conf", findings), findings);
    if scope == Scope::Everything {
        let used = extensions::ALL.iter().filter(|it| config.uses(it));
        config.extensions = used.filter_map(|it| library.read_extension(it, findings)).collect();
        config.extension_includes = library.read_extension_includes(&config.extensions);
        library.read_scripts(&config, findings);
    }
    check::check(&mut config, &places, findings);
    parameters::check_ports(&config, places.of_setting("SlurmctldParameters"), findings);
    parameters::check_non_leaders(&config, places.of_setting("SlurmctldParameters"), findings);
    parameters::settle_tls_words(&mut config.tls_parameters);
    if scope == Scope::Everything {
        job_container::report(&config, |key| places.of_setting(key), findings);
        config.report_unknown_topology_keys(findings);
        power::settle(&mut config, |key| places.of_setting(key), findings);
        mpi::report(&config, findings);
    }
    config
}

/// Lines by what they describe: each kind is read when all that it refers to is known.
#[derive(Default)]
struct Lines {
    globals: Vec<Pair>,
    nodes: Vec<Vec<Pair>>,
    down: Vec<Vec<Pair>>,
    dynamic: Vec<Vec<Pair>>,
    node_sets: Vec<Vec<Pair>>,
    partitions: Vec<Vec<Pair>>,
    frontends: Vec<Vec<Pair>>,
    power_actions: Vec<Vec<Pair>>,
}

impl Lines {
    fn with(mut self, changed: &BTreeMap<String, String>, dynamic: &[&NodeKeys]) -> Self {
        self.globals.retain(|pair| !changed.keys().any(|key| key.eq_ignore_ascii_case(&pair.key)));
        self.dynamic = dynamic.iter().map(|line| line.iter().map(Pair::outside_files).collect()).collect();
        self.globals.extend(changed.iter().filter(|(_, value)| !value.is_empty()).map(Pair::outside_files));
        self
    }

    fn sort(lines: Vec<Vec<Pair>>) -> Lines {
        let mut sorted = Lines::default();
        for pairs in lines {
            let named = |name: &str| pairs.iter().any(|pair| pair.key.eq_ignore_ascii_case(name));
            match keys::LINES.into_iter().map(|(name, _)| name).find(|name| named(name)) {
                Some("NodeName") => sorted.nodes.push(pairs),
                Some("PartitionName") => sorted.partitions.push(pairs),
                Some("NodeSet") => sorted.node_sets.push(pairs),
                Some("DownNodes") => sorted.down.push(pairs),
                Some("FrontendName") => sorted.frontends.push(pairs),
                Some(_) => sorted.power_actions.push(pairs),
                None => sorted.globals.extend(pairs),
            }
        }
        sorted
    }

    /// Lines that are read for their faults only.
    fn report_unused(&self, findings: &mut Findings) {
        for pairs in &self.frontends {
            let at = pairs.first().map(|pair| pair.key_at).unwrap_or_default();
            findings.ignored(at, "FrontendName is obsolete: the line is ignored, every node runs a daemon of its own");
        }
    }
}
