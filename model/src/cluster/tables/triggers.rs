//! Notes events in the triggers that wait for them. The same command causes the event, so no failover can lose one.

use muster_proto::durable::{NodeBase, TriggerEvent, TriggerRow};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;
use crate::cluster::tables::step::has;
use crate::resources::BitSet;

/// Each event of nodes, with whether its state holds. The event happens when that becomes true.
pub(super) type Conditions = [(TriggerEvent, bool); 6];

pub(super) fn conditions(node: &Node) -> Conditions {
    let (row, down) = (&node.row, node.row.base() == NodeBase::Down);
    [
        (TriggerEvent::Down, down),
        (TriggerEvent::Up, !down),
        (TriggerEvent::Drained, row.drain && node.allocations.is_empty()),
        (TriggerEvent::Draining, row.drain && !node.allocations.is_empty()),
        (TriggerEvent::Fail, row.fail),
        (TriggerEvent::Resume, !(down || row.drain || row.fail)),
    ]
}

pub(crate) fn awaits(row: &TriggerRow, event: TriggerEvent) -> bool {
    row.trigger.as_ref().is_some_and(|trigger| trigger.events.contains(&event.into()))
}

pub(crate) fn watches(row: &TriggerRow, node: &Node) -> bool {
    match row.sluid {
        0 => row.watched.is_empty() || has(&row.watched, node.index()),
        sluid => node.allocations.contains_key(&sluid),
    }
}

impl Cluster {
    /// A node's row has changed.
    pub(super) fn trigger_node_changes(&mut self, index: u32, before: Conditions) {
        let Some(after) = self.nodes.get(index).map(|node| conditions(node)).filter(|it| *it != before) else { return };
        for (event, _) in after.into_iter().filter(|condition| condition.1 && !before.contains(condition)) {
            self.trigger_node(index, event);
        }
        // strigger(1): also "when a node state changes".
        self.trigger_reconfig();
    }

    pub(crate) fn trigger_node(&mut self, index: u32, event: TriggerEvent) {
        let Some(node) = self.nodes.get(index) else { return };
        for id in self.triggers_with(|row| awaits(row, event) && watches(row, node)) {
            self.note_trigger_event(id, Some(index));
        }
    }

    pub(crate) fn trigger_reconfig(&mut self) {
        for id in self.triggers_with(|row| awaits(row, TriggerEvent::Reconfig)) {
            self.note_trigger_event(id, None);
        }
    }

    /// A job is over. Its triggers that have nothing to report are removed.
    pub(crate) fn trigger_job_end(&mut self, sluid: u64) {
        for id in self.triggers_with(|row| row.sluid == sluid && row.event_ms == 0) {
            let timed_out =
                self.jobs.get(sluid).is_some_and(|job| job.state() == muster_dialect::state::JobState::Timeout);
            let at_limit = |row: &TriggerRow| timed_out && row.fired_ms == 0 && awaits(row, TriggerEvent::Time);
            if self.triggers.get(&id).is_some_and(|row| awaits(row, TriggerEvent::Fini) || at_limit(row)) {
                self.note_trigger_event(id, None);
            } else {
                self.triggers.remove(&id, &mut self.changed);
            }
        }
    }

    /// The ids of the triggers that match.
    pub(crate) fn triggers_with(&self, matches: impl Fn(&TriggerRow) -> bool) -> Vec<u64> {
        self.triggers.iter().filter(|row| matches(row)).map(|row| row.id).collect()
    }

    pub(crate) fn note_trigger_event(&mut self, id: u64, node: Option<u32>) {
        let now = self.now_ms();
        self.triggers.edit(&id, &mut self.changed, |row| {
            row.event_ms = if row.event_ms == 0 { now } else { row.event_ms };
            if let Some(node) = node {
                let mut hit = BitSet::from_bytes(&row.hit);
                hit.insert(node);
                row.hit = hit.to_bytes().into();
            }
        });
    }
}
