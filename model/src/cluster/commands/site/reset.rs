//! What `scontrol reconfigure` and `sdiag --reset` set back.

use std::collections::BTreeMap;

use muster_dialect::binding::DefaultBind;
use muster_dialect::conf::partition_key;
use muster_dialect::hostlist;
use muster_proto::durable::{Counters, NodeRow, PartitionRow};

use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// What `scontrol` has changed against the files, as lines of slurm.conf. States and reasons of nodes are not listed:
    /// they are no configuration.
    pub fn runtime_changes(&self) -> Vec<String> {
        let mut nodes: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for node in self.nodes.iter().filter(|node| !node.row.removed) {
            let (row, line, places) =
                (&node.row, &node.line, node.row.topology.clone().filter(|_| !node.brings_places()));
            let gres = (!row.gres_counts.is_empty())
                .then(|| Vec::from_iter(line.gres.iter().map(ToString::to_string)).join(","));
            let weight = row.weight.map(|weight| weight.to_string());
            let cpu_bind = row.cpu_bind.map(|number| DefaultBind(number).in_file());
            let keys = [
                ("Weight", &weight),
                ("Features", &row.features),
                ("ActiveFeatures", &row.active_features),
                ("Gres", &gres),
                ("Topology", &places),
                ("CpuBind", &cpu_bind),
            ];
            let pairs: String =
                keys.iter().filter_map(|(key, value)| Some(format!(" {key}={}", value.as_ref()?))).collect();
            if !pairs.is_empty() {
                nodes.entry(pairs).or_default().push(&row.name);
            }
        }
        let nodes = nodes.iter().map(|(pairs, names)| format!("NodeName={}{pairs}", hostlist::fold(names)));
        let keys = self.meta.power_exclusions.iter().map(|(key, value)| format!("{key}={value}"));
        keys.chain(nodes).chain(self.partitions.changes().filter_map(|row| self.partition_change(row))).collect()
    }

    fn partition_change(&self, row: &PartitionRow) -> Option<String> {
        let is_configured = self.config()?.conf.partition(&row.name).is_some();
        let pairs: String = row.keys.iter().map(|(key, value)| format!(" {}={value}", partition_key(key))).collect();
        let fate = match (is_configured, row.deleted) {
            (true, true) => " (deleted)",
            (true, false) if !pairs.is_empty() => "",
            (false, false) if row.created => " (created)",
            _ => return None,
        };
        Some(format!("PartitionName={}{pairs}{fate}", row.name))
    }

    /// The files count again for what `scontrol update` has changed, also if they are the same as before.
    pub(super) fn on_reconfigure(&mut self) {
        let is_changed = |row: &NodeRow| {
            row.weight.is_some()
                || row.cpu_bind.is_some()
                || row.features.is_some()
                || row.active_features.is_some()
                || !row.gres_counts.is_empty()
        };
        let nodes: Vec<u32> = self.nodes.iter().filter(|node| is_changed(&node.row)).map(|node| node.index()).collect();
        for index in nodes {
            self.edit_node(index, |row| {
                (row.weight, row.features, row.active_features) = (None, None, None);
                row.gres_counts.clear();
                row.cpu_bind = None;
            });
        }
        let moved = self.nodes.iter().filter(|node| node.row.topology.is_some() && !node.brings_places());
        for index in Vec::from_iter(moved.map(|node| node.index())) {
            self.edit_node(index, |row| row.topology = None);
        }
        self.follow_feature_helpers(true);
        self.reset_logging();
        self.reset_power_exclusions();
        self.reset_partitions();
        self.trigger_reconfig();
        self.events.push(Event::ScheduleAgain);
    }

    /// `ResetStatistics`. The counts of fences and of backfilled jobs stay.
    pub(crate) fn reset_statistics(&mut self) -> CommandResult {
        let Counters { backfilled, fences_confirmed, fence_calls_failed, fences_held_back, .. } = *self.counters();
        *self.counters() =
            Counters { backfilled, fences_confirmed, fence_calls_failed, fences_held_back, ..Counters::default() };
        Ok(done())
    }

    /// By `ReconfigFlags`. A partition that only `scontrol create` has made also stays while it has jobs.
    fn reset_partitions(&mut self) {
        let Some(config) = self.config() else { return };
        let flags = config.conf.setting("ReconfigFlags").map(ToString::to_string).unwrap_or_default();
        let (keeps_info, keeps_state) = (flags.contains("KeepPartInfo"), flags.contains("KeepPartState"));
        let reset = |row: &PartitionRow| {
            if config.conf.partition(&row.name).is_none() {
                let stays = row.created && !row.deleted && (keeps_info || keeps_state || self.has_jobs_in(&row.name));
                return stays.then(|| row.clone());
            }
            let mut keys = row.keys.clone();
            keys.retain(|key, _| keeps_info || (key == "state" && keeps_state));
            (!keys.is_empty()).then(|| PartitionRow { name: row.name.clone(), keys, ..PartitionRow::default() })
        };
        let rows =
            self.partitions.changes().map(|row| (row, reset(row))).filter(|(row, new)| new.as_ref() != Some(row));
        let rows: Vec<(String, Option<PartitionRow>)> = rows.map(|(row, new)| (row.name.clone(), new)).collect();
        self.replace_partition_changes(rows);
    }

    /// `None`: nothing is changed in the partition of that name any more.
    pub(super) fn replace_partition_changes(&mut self, rows: Vec<(String, Option<PartitionRow>)>) {
        if rows.is_empty() {
            return;
        }
        for (name, row) in rows {
            match row {
                Some(row) => self.partitions.put_change(row, &mut self.changed),
                None => self.partitions.forget_change(&name, &mut self.changed),
            }
        }
        self.rebuild_partitions();
        self.follow_partitions();
    }
}
