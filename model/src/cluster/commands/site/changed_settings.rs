//! A change by `scontrol` survives the restart of a controller, unless that controller's files change the same setting.

use std::collections::BTreeMap;

use muster_dialect::conf::{NodeConf, Statements};
use muster_proto::durable::{NodeRow, PartitionRow};

use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::config::InForce;

impl Cluster {
    /// `before` is the version that the one in force has replaced.
    pub(super) fn reset_changed_settings(&mut self, before: &InForce) {
        let Some(after) = self.config().cloned() else { return };
        let (old, new) = (Statements::of(&before.files.texts()), Statements::of(&after.files.texts()));
        let old_lines: BTreeMap<&str, &NodeConf> = before.conf.nodes.iter().map(|it| (&it.name[..], it)).collect();
        for line in &after.conf.nodes {
            let old_line = old_lines.get(&line.name[..]).filter(|old_line| **old_line != line);
            if let Some((old_line, node)) = old_line.zip(self.nodes.by_name(&line.name)) {
                let has_own_places = node.brings_places();
                self.edit_node(node.index(), |row| reset_node(row, old_line, line, has_own_places));
            }
        }
        self.follow_feature_helpers(true);
        if ["SlurmctldDebug", "SlurmdDebug", "DebugFlags"].iter().any(|key| old.differs_in(&new, key)) {
            self.reset_logging();
        }
        self.keep_power_exclusions(|key| !old.differs_in(&new, key));
        let kept = |row: &PartitionRow| {
            if before.conf.partition(&row.name).is_some() != after.conf.partition(&row.name).is_some() {
                return None;
            }
            let mut row = row.clone();
            row.keys.retain(|key, _| !old.differs_in_partition(&new, &row.name, key.trim_end_matches(['+', '-'])));
            if row.keys.is_empty() && !row.created && !row.deleted { None } else { Some(row) }
        };
        let rows = self.partitions.changes().map(|row| (row.name.clone(), kept(row))).collect();
        self.replace_partition_changes(rows);
        self.trigger_reconfig();
        self.events.push(Event::ScheduleAgain);
    }
}

fn reset_node(row: &mut NodeRow, old: &NodeConf, new: &NodeConf, has_own_places: bool) {
    if old.weight != new.weight {
        row.weight = None;
    }
    if old.features != new.features {
        (row.features, row.active_features) = (None, None);
    }
    if old.gres != new.gres {
        row.gres_counts.clear();
    }
    if old.cpu_bind != new.cpu_bind {
        row.cpu_bind = None;
    }
    if old.topology != new.topology && !has_own_places {
        row.topology = None;
    }
}
