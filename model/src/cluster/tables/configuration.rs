//! Applies the configuration in force to nodes and partitions. Derived, never stored.

use muster_dialect::conf::parameters::SPEC_CORES_FIRST;
use muster_dialect::conf::{AccountingEnforce, FenceConf, NodeConf, NodePlaces};
use muster_dialect::errno::SlurmError;
use std::collections::BTreeMap;

use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;
use crate::config::{DeviceChoice, NodeLine, NodeNames};

impl Cluster {
    /// The indexes of the nodes in an operator's list, or of `ALL` that are configured.
    pub(crate) fn listed_nodes(&self, list: &str) -> Result<Vec<u32>, SlurmError> {
        if list.eq_ignore_ascii_case("ALL") {
            return Ok(self.nodes.iter().filter(|node| !node.row.removed).map(|node| node.index()).collect());
        }
        self.names_in_lists().in_order(list)
    }

    pub(crate) fn names_in_lists(&self) -> NodeNames<'_> {
        let sets = self.in_force.as_ref().map(|it| &it.conf);
        NodeNames { indexes: self.nodes.indexes(), sets, skips_unknown: false }
    }

    pub(crate) fn node_lines(&self) -> BTreeMap<String, NodeLine> {
        let nodes = self.in_force.iter().flat_map(|in_force| &in_force.conf.nodes);
        nodes.map(|conf| (conf.name.clone(), self.node_line_of(conf))).collect()
    }

    /// The line of a node of the configuration in force.
    pub(crate) fn node_line_of(&self, conf: &NodeConf) -> NodeLine {
        let mut line = NodeLine::of(conf);
        let takes_first = self.config().is_some_and(|it| it.conf.has_word(&SPEC_CORES_FIRST));
        line.name_spec_cores(conf, takes_first);
        line.type_shards();
        if self.has(Feature::ChoiceOfDevices) {
            let spreads_shares = self.config().is_some_and(|it| it.conf.has_select_word("LL_SHARED_GRES"));
            line.device_choice = DeviceChoice { is_ranked: true, spreads_shares };
        }
        line
    }

    /// Gives each node its line of the configuration in force.
    pub(crate) fn give_nodes_their_lines(&mut self) {
        let mut lines = self.node_lines();
        // A node that has left the configuration loses its old line: a replica that starts
        // later does not know it either.
        let left = |name: &str| NodeLine { name: name.to_owned(), ..NodeLine::default() };
        self.nodes.give_lines(|node| {
            let line = if node.is_deleted() { None } else { lines.remove(node.name()) };
            line.unwrap_or_else(|| left(node.name()))
        });
    }

    /// Combines the configured partitions with the changes of `scontrol`.
    pub(crate) fn rebuild_partitions(&mut self) {
        self.forget_inventory();
        let Some(in_force) = &self.in_force else { return };
        let nodes = self.nodes.iter().filter(|node| !node.row.removed);
        let index_of = nodes.map(|node| (node.row.name.clone(), node.index())).collect();
        self.partitions.rebuild(in_force, &index_of);
        self.take_partition_qos();
    }

    /// Whether the cluster's feature level has this behaviour.
    pub fn has(&self, feature: Feature) -> bool {
        feature.is_in(self.meta.feature_level)
    }

    /// Whether keys that are not set have Slurm's defaults. Before `SameDefaults`, the stored founding level decides.
    pub fn has_slurms_defaults(&self) -> bool {
        const FOUNDED_WITH_THEM: u32 = 13;
        self.has(Feature::SameDefaults) || self.meta.founded_level >= FOUNDED_WITH_THEM
    }

    /// `Topology=` of the nodes that have it.
    pub fn node_places(&self) -> NodePlaces {
        let nodes = self.nodes.iter().filter(|node| !node.row.removed);
        nodes.filter_map(|node| node.places().map(|places| (node.name().to_owned(), places.to_owned()))).collect()
    }

    /// Whether a job runs in this partition, or may start there.
    pub(crate) fn has_jobs_in(&self, partition: &str) -> bool {
        self.jobs.active().any(|job| job.row.last_partition == partition)
            || self.jobs.startable().any(|job| job.spec().policy.partitions.split(',').any(|name| name == partition))
    }

    /// Whether accounting is on.
    pub(crate) fn is_accounting(&self) -> bool {
        self.settings().is_some_and(|settings| settings.accounting)
    }

    /// `AccountingStorageEnforce` of the configuration in force.
    pub fn enforced(&self) -> AccountingEnforce {
        self.settings().map(|settings| settings.enforce_accounting).unwrap_or_default()
    }

    /// fence.conf of the configuration in force.
    pub fn fence_conf(&self) -> Option<&FenceConf> {
        self.config().map(|config| &config.conf.fence)
    }
}
