//! In the cluster of `muster inside`, a job may use the names of the site outside. The leader creates those that are new.
//!
//! Each partition has all nodes of the outer job. An excluded node or a feature gets a FUTURE node in no partition, so a job
//! that needs such a feature is refused as it would be in a partition without it.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::hostlist;
use muster_model::cluster::Cluster;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::command::Body;
use muster_proto::durable::{AccountingChange, AddQos, ChangeAccounting, CreateNodes, JobSpec, UpdatePartition};
use sha2::{Digest, Sha256};

use super::call::Call;
use super::disk_space::Purpose;

/// Few enough for one command, also if their names do not fold.
const NODES_AT_ONCE: usize = 64;
/// What stands between the features of an expression.
const OPERATORS: [char; 7] = ['&', '|', ',', '(', ')', '[', ']'];

impl Call<'_> {
    /// If a name cannot be created, apply refuses the job and names the cause.
    pub(super) async fn create_site_names(&self, spec: &mut JobSpec) {
        if !self.controller.settings.is_inside {
            return;
        }
        // The outer job is its reservation.
        spec.policy.reservation.clear();
        let spec = &*spec;
        self.create(|cluster| creations(cluster, spec)).await;
    }

    /// For the `--exclude` of a step.
    pub(super) async fn create_excluded_nodes(&self, list: &str) {
        if self.controller.settings.is_inside {
            self.create(|cluster| new_nodes(cluster, list)).await;
        }
    }

    /// A command is refused if another submit has created one of its names meanwhile. Then fewer are missing.
    async fn create(&self, missing: impl Fn(&Cluster) -> Vec<Body>) {
        let mut tried = Vec::new();
        loop {
            let bodies = self.member.local.read(&missing);
            if bodies.is_empty() || bodies == tried {
                return;
            }
            for body in bodies.clone() {
                let _ = Box::pin(self.propose_preparing(body, Purpose::NewWork)).await;
            }
            tried = bodies;
        }
    }
}

fn creations(cluster: &Cluster, spec: &JobSpec) -> Vec<Body> {
    let mut all = new_partitions(cluster, &spec.policy.partitions);
    all.extend(new_qos(cluster, &spec.policy.qos.to_lowercase()));
    all.extend(new_nodes(cluster, &spec.request.excluded_nodes));
    all.extend(new_features(cluster, &format!("{},{}", spec.request.features, spec.request.options().prefer)));
    all
}

fn new_partitions(cluster: &Cluster, list: &str) -> Vec<Body> {
    let names = list.split_terminator(',').filter(|name| cluster.partitions.get(name).is_none());
    let create = |name: &str| {
        let indexes = cluster.partitions.default().into_iter().flat_map(|partition| &partition.nodes);
        let nodes: Vec<&str> = indexes.filter_map(|index| Some(cluster.nodes.get(*index)?.name())).collect();
        let keys = BTreeMap::from([("Nodes".to_owned(), hostlist::fold(&nodes))]);
        Body::UpdatePartition(UpdatePartition { name: name.to_owned(), create: true, delete: false, keys })
    };
    names.map(create).collect()
}

fn new_qos(cluster: &Cluster, list: &str) -> Vec<Body> {
    let names = list.split_terminator(',').filter(|name| !cluster.accounting.qos.contains_key(*name));
    let create = |name: &str| {
        let change = Change::AddQos(AddQos { names: vec![name.to_owned()], settings: None });
        Body::ChangeAccounting(ChangeAccounting { changes: vec![AccountingChange { change: Some(change) }] })
    };
    names.map(create).collect()
}

fn new_nodes(cluster: &Cluster, list: &str) -> Vec<Body> {
    let mut names = BTreeSet::from_iter(hostlist::parse(list).unwrap_or_default());
    names.retain(|name| cluster.nodes.by_name(name).is_none());
    let names = Vec::from_iter(names);
    names.chunks(NODES_AT_ONCE).map(|names| future_nodes(hostlist::fold_sorted(names), None)).collect()
}

fn new_features(cluster: &Cluster, expression: &str) -> Vec<Body> {
    let inventory = cluster.inventory();
    let is_known = |name: &str| inventory.node_types.iter().any(|kind| kind.features.iter().any(|it| it == name));
    let names = expression.split(OPERATORS).filter_map(|word| word.split('*').next()).map(str::trim);
    let names: BTreeSet<&str> = names.filter(|name| !name.is_empty() && !is_known(name)).collect();
    // A feature may have characters that the name of a node may not.
    let node_of = |name: &str| format!("outside-{}x", hex::encode(&Sha256::digest(name)[..8]));
    names.into_iter().map(|name| future_nodes(node_of(name), Some(name))).collect()
}

fn future_nodes(names: String, feature: Option<&str>) -> Body {
    let mut keys = BTreeMap::from([("NodeName".to_owned(), names), ("State".to_owned(), "FUTURE".to_owned())]);
    keys.extend(feature.map(|name| ("Features".to_owned(), name.to_owned())));
    Body::CreateNodes(CreateNodes { keys })
}
