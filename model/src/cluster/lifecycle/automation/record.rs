//! Keeps the newest decisions for `muster status`, and writes each one into the audit.

use muster_proto::durable::{AuditRow, AutomationRow, Channel, Decision, Origin, Suspicion, TaskRange};

use crate::cluster::description::Description;
use crate::cluster::tables::audit::AuditSeries;
use crate::cluster::tables::cluster::Cluster;

/// Decisions that are kept of one rule and restraint. An outage of 1,000 nodes adds no more than these to the log.
const KEPT_OF_KIND_MAX: usize = 8;

impl Cluster {
    /// Decides in apply, and records the decision. Returns whether the action is taken.
    pub(crate) fn permit(&mut self, suspicion: Suspicion) -> bool {
        let decision = self.decide(suspicion, self.now_ms());
        self.record_decision(&decision);
        decision.acts()
    }

    /// Whether a decision would be recorded. Rules ask again and again while they are held back.
    pub(crate) fn is_worth_recording(&self, decision: &Decision) -> bool {
        let is_recent = |known: &&Decision| known.at_ms.abs_diff(decision.at_ms) < Decision::REPEATED_AFTER_MS;
        let of_kind = self.automation().decisions.iter().filter(|known| is_same_kind(known, decision));
        let recent: Vec<&Suspicion> = of_kind.filter(is_recent).map(|known| &known.suspicion).collect();
        let new = &decision.suspicion;
        let is_repeated = recent.iter().any(|known| known.sluid == new.sluid && known.node == new.node);
        decision.acts() || (!is_repeated && recent.len() < KEPT_OF_KIND_MAX)
    }

    pub(crate) fn record_decision(&mut self, decision: &Decision) {
        if !self.is_worth_recording(decision) {
            return;
        }
        self.audit_decision(decision);
        self.edit_automation(|row| {
            let count = row.decisions.iter().filter(|known| is_same_kind(known, decision)).count();
            if count >= KEPT_OF_KIND_MAX
                && let Some(oldest) = row.decisions.iter().position(|known| is_same_kind(known, decision))
            {
                row.decisions.remove(oldest);
            }
            row.decisions.push(decision.clone());
        });
    }

    pub(crate) fn edit_automation(&mut self, change: impl FnOnce(&mut AutomationRow)) {
        let mut row = self.automation.remove(&String::new(), &mut self.changed).unwrap_or_default();
        change(&mut row);
        self.automation.put(String::new(), row, &mut self.changed);
    }

    fn audit_decision(&mut self, decision: &Decision) {
        let suspicion = &decision.suspicion;
        let said = Description::of("automation")
            .field("rule", suspicion.rule().word())
            .field("decision", decision.restraint().word())
            .field("node", &suspicion.node)
            .optional("lasted_s", std::num::NonZero::new(suspicion.lasted_ms / 1_000))
            .optional("alike", std::num::NonZero::new(suspicion.alike))
            .optional("bound", std::num::NonZero::new(decision.bound))
            .field("evidence", &suspicion.detail);
        let mut row = AuditRow {
            origin: Some(Origin { channel: Channel::Leader.into(), admin: true, ..Origin::default() }),
            action: said.action,
            detail: said.detail,
            ..AuditRow::default()
        };
        if let Some(id) = self.job_id_of(suspicion.sluid) {
            row.jobs.push(TaskRange { first: id, last: id, step: 1 });
        }
        self.write_audit(AuditSeries::Cluster, row);
    }
}

fn is_same_kind(one: &Decision, other: &Decision) -> bool {
    one.suspicion.rule == other.suspicion.rule && one.restraint == other.restraint
}
