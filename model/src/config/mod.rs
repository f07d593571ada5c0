//! The configuration in force, parsed once for each version.
//!
//! [`InForce`] has the files, the parsed configuration, and plain types for what apply and the scheduler need.
//! Partitions combine the files with the changes of `scontrol update partition`.

mod devices;
mod node_line;
mod node_names;
mod overrides;
mod partition;
mod preempt;
mod settings;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use muster_dialect::conf::{
    Config, FeatureHelpers, NodeKeys, Severity, Stored, Topologies, parse_changed, public_files,
};
use muster_proto::durable::{ConfigFiles, PartitionRow};

pub use devices::DeviceChoice;
pub use node_line::NodeLine;
pub(crate) use node_names::NodeNames;
pub use partition::Partition;
pub use preempt::{PreemptMode, PreemptType, PreemptWords, Preemption};
pub use settings::{EnforceLimits, Settings};

/// The largest `max_script_size`, bytes. Scripts and environments are stored in parts, up to this size.
pub const SCRIPT_BYTES_MAX: u64 = 64 << 20;

/// One version of the configuration.
#[derive(Clone, Debug)]
pub struct InForce {
    /// Its number.
    pub version: u64,
    /// The files, slurm.conf first.
    pub files: ConfigFiles,
    /// All of it, parsed.
    pub conf: Config,
    /// The settings that the model uses.
    pub settings: Settings,
    /// The topologies of topology.yaml, or the one of topology.conf.
    pub(crate) topologies: Topologies,
    /// helpers.conf, if the site uses it.
    pub(crate) helpers: Option<FeatureHelpers>,
    /// Made once, because ten thousand nodes may ask for them.
    public_files: OnceLock<ConfigFiles>,
}

impl InForce {
    /// `Err`: the errors, one line each.
    pub fn parse(version: u64, files: &ConfigFiles) -> Result<Self, Vec<String>> {
        Self::parse_changed(version, files, &BTreeMap::new(), &[])
    }

    /// The same with the values that `scontrol` has given some global keys, and with dynamic nodes.
    pub(crate) fn parse_changed(
        version: u64,
        files: &ConfigFiles,
        keys: &BTreeMap<String, String>,
        dynamic: &[&NodeKeys],
    ) -> Result<Self, Vec<String>> {
        let texts: Vec<(String, String)> =
            files.files.iter().map(|file| (file.path.clone(), file.text.clone())).collect();
        let Some((root, _)) = texts.first() else { return Err(vec!["no configuration file".to_owned()]) };
        let parsed = parse_changed(&Stored(&texts), root, keys, dynamic);
        let Some(conf) = parsed.config else {
            let errors = parsed.diagnostics.iter().filter(|finding| finding.severity == Severity::Error);
            return Err(errors.map(ToString::to_string).collect());
        };
        let settings = Settings::of(&conf);
        if settings.max_script_size > SCRIPT_BYTES_MAX {
            let asked = settings.max_script_size;
            return Err(vec![format!(
                "SchedulerParameters: max_script_size={asked} is above the limit of {SCRIPT_BYTES_MAX}"
            )]);
        }
        Ok(Self {
            version,
            files: files.clone(),
            settings,
            topologies: conf.topologies(),
            helpers: conf.feature_helpers(),
            conf,
            public_files: OnceLock::new(),
        })
    }

    /// The files as users and nodes get them.
    pub fn public_files(&self) -> &ConfigFiles {
        self.public_files.get_or_init(|| public_files(&self.files.texts()).into_iter().collect())
    }

    /// Nodes, in the order of the files. Dynamic ones follow.
    pub fn node_lines(&self) -> impl Iterator<Item = NodeLine> + '_ {
        self.conf.nodes.iter().map(NodeLine::of)
    }

    /// Partitions with the changes of scontrol.
    pub(crate) fn partitions<'a>(
        &self,
        known: NodeNames,
        rows: impl Iterator<Item = &'a PartitionRow>,
    ) -> BTreeMap<String, Partition> {
        let mut all = BTreeMap::new();
        for (order, conf) in (0..).zip(&self.conf.partitions) {
            let names = self.conf.nodes_of(conf).map(|node| &node.name);
            let nodes: BTreeSet<u32> = names.filter_map(|name| known.indexes.get(name)).copied().collect();
            all.insert(conf.name.clone(), Partition::of(conf, order, nodes));
        }
        for row in rows {
            if row.deleted {
                all.remove(&row.name);
                continue;
            }
            let order = all.len() as u32;
            if row.created {
                all.entry(row.name.clone()).or_insert_with(|| Partition::empty(&row.name, order));
            }
            if let Some(partition) = all.get_mut(&row.name) {
                for (key, text) in &row.keys {
                    let _ = partition.lay_over(&BTreeMap::from([(key.clone(), text.clone())]), known);
                }
            }
        }
        all
    }
}
