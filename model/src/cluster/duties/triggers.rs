//! Which triggers are due, and `FireTriggers`, which turns them into calls of their programs.

use muster_dialect::hostlist;
use muster_proto::durable::{CallRow, ControllerStatus, FireTriggers, TriggerEvent, TriggerRow, call_row::Kind};

use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::triggers::{awaits, watches};
use crate::resources::BitSet;

impl Cluster {
    /// Whether `command` would change something at `now_ms`.
    pub fn are_triggers_due(&self, command: &FireTriggers, now_ms: u64) -> bool {
        let is_due = |row: &TriggerRow| self.due_nodes(row, now_ms).is_some() && self.calls.has_room(call_kind(row));
        self.triggers.iter().any(|row| is_outdated(row, command) || is_due(row))
    }

    pub(crate) fn fire_triggers(&mut self, command: &FireTriggers) -> CommandResult {
        for id in self.triggers_with(|row| is_outdated(row, command)) {
            if self.has_controller_event(id, command) == Some(true) {
                self.note_trigger_event(id, None);
            }
            self.triggers.edit(&id, &mut self.changed, |row| row.controllers.clone_from(&command.controllers));
        }
        let due = |row: &TriggerRow| self.due_nodes(row, self.now_ms()).map(|nodes| (row.clone(), nodes));
        for (row, nodes) in self.triggers.iter().filter_map(due).collect::<Vec<_>>() {
            if self.calls.has_room(call_kind(&row)) {
                self.fire(row, &nodes);
            }
        }
        Ok(done())
    }

    /// `None`: the trigger is not due. Otherwise the nodes of its events, if they have any.
    fn due_nodes(&self, row: &TriggerRow, now_ms: u64) -> Option<BitSet> {
        let offset_ms = i64::from(row.trigger.as_ref()?.offset_s) * 1_000;
        if row.event_ms != 0 && row.event_ms.saturating_add_signed(offset_ms) <= now_ms {
            return Some(BitSet::from_bytes(&row.hit));
        }
        // A permanent trigger reports each time limit and each idle period once.
        let has_come = |at_ms: u64| (row.fired_ms + 1..=now_ms).contains(&at_ms.saturating_add_signed(offset_ms));
        if awaits(row, TriggerEvent::Time) {
            return has_come(self.jobs.get(row.sluid)?.limit_ends_ms()?).then(BitSet::default);
        }
        let nodes = awaits(row, TriggerEvent::Idle).then(|| self.nodes.iter())?;
        let idle = nodes.filter(|node| node.allocations.is_empty() && node.is_usable() && watches(row, node));
        let idle: BitSet = idle.filter(|node| has_come(node.row.last_busy_ms)).map(|node| node.index()).collect();
        (!idle.is_empty()).then_some(idle)
    }

    /// The trigger is gone before its program starts, so that the program can set it again.
    fn fire(&mut self, row: TriggerRow, nodes: &BitSet) {
        let trigger = row.trigger.clone().unwrap_or_default();
        let names: Vec<&str> = nodes.iter().filter_map(|index| self.nodes.get(index)).map(|node| node.name()).collect();
        let subject = if row.sluid == 0 { hostlist::fold(&names) } else { trigger.job_id.to_string() };
        let words = trigger.program.split_whitespace().chain(subject.split_whitespace());
        let command = words.map(str::to_owned).collect();
        let user = if row.runs_as_user { row.user } else { 0 };
        self.add_call(CallRow { kind: call_kind(&row).into(), user, command, ..CallRow::default() });
        if trigger.permanent && (row.sluid == 0 || self.jobs.get(row.sluid).is_some_and(|job| !job.is_over())) {
            let again = TriggerRow { event_ms: 0, hit: Default::default(), fired_ms: self.now_ms(), ..row };
            self.triggers.put(again.id, again, &mut self.changed);
        } else {
            self.triggers.remove(&row.id, &mut self.changed);
        }
    }

    /// The primary controller is that of the first `SlurmctldHost` line, as in `scontrol ping`.
    fn has_controller_event(&self, id: u64, command: &FireTriggers) -> Option<bool> {
        use TriggerEvent as Event;
        let (row, primary) = (self.triggers.get(&id)?, &self.config()?.conf.slurmctld_hosts.first()?.name);
        let (was, is) = (row.controllers.as_ref()?, command.controllers.as_ref()?);
        let silent_only_in = |one: &ControllerStatus, other: &ControllerStatus, is_primary: bool| {
            one.silent.iter().any(|name| (name == primary) == is_primary && !other.silent.contains(name))
        };
        let events = [
            (Event::PrimarySlurmctldFailure, silent_only_in(is, was, true)),
            (Event::PrimarySlurmctldResumedOperation, silent_only_in(was, is, true)),
            (Event::PrimarySlurmctldResumedControl, is.leader != was.leader && is.leader == *primary),
            (Event::BackupSlurmctldFailure, silent_only_in(is, was, false)),
            (Event::BackupSlurmctldResumedOperation, silent_only_in(was, is, false)),
            (Event::BackupSlurmctldAssumedControl, is.leader != was.leader && is.leader != *primary),
        ];
        Some(events.into_iter().any(|(event, happened)| happened && awaits(row, event)))
    }
}

/// Whether the controllers have changed since the trigger saw them.
fn is_outdated(row: &TriggerRow, command: &FireTriggers) -> bool {
    row.controllers.as_ref().zip(command.controllers.as_ref()).is_some_and(|(was, is)| was != is)
}

/// The programs of users have their own kind, so that they cannot delay those of the site.
fn call_kind(row: &TriggerRow) -> Kind {
    if row.runs_as_user { Kind::UserCommand } else { Kind::Command }
}
