//! Reports are repeated until acknowledged, and kept until the attempt is forgotten.

use muster_proto::durable::{
    RecordPrepared, RecordRefused, RecordReleased, RecordSignalled, RecordStepExit, RecordStepStarted,
};
use muster_proto::wire::{self, report::Body};

use super::{Action, Agent, AttemptKey, ReportRow, StepKey};

/// Acknowledged signal reports of one attempt that are kept to answer repeats.
const SIGNALS_KEPT_MAX: usize = 1_000;

/// The subject of a report, within its attempt.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Prepared,
    Refused,
    StepStarted(u32),
    StepExit(u32),
    KillFailed,
    Released,
    Signalled(u64),
}

impl Kind {
    fn of(body: &Body) -> Self {
        match body {
            Body::Prepared(_) => Kind::Prepared,
            Body::Refused(_) => Kind::Refused,
            Body::StepStarted(record) => Kind::StepStarted(record.step_id),
            Body::StepExit(record) => Kind::StepExit(record.step_id),
            Body::Released(record) if record.kill_failed => Kind::KillFailed,
            Body::Released(_) => Kind::Released,
            Body::Signalled(record) => Kind::Signalled(record.signal_id),
        }
    }

    pub(super) fn is_of_step(&self, step: u32) -> bool {
        matches!(self, Kind::StepStarted(of) | Kind::StepExit(of) if *of == step)
    }
}

impl Agent {
    /// Numbers a report, stores it with its attempt, and returns the action that sends it.
    pub(super) fn add_report(&mut self, key: AttemptKey, body: Body) -> Action {
        let report = wire::Report { seq: self.next_seq, body: Some(body) };
        self.next_seq += 1;
        let row = self.attempts.get_mut(&key).expect("reports are of attempts that are known");
        let is_old_signal =
            |row: &ReportRow| row.acked && kind_of(row).is_some_and(|k| matches!(k, Kind::Signalled(_)));
        if row.reports.len() > SIGNALS_KEPT_MAX
            && let Some(old) = row.reports.iter().position(is_old_signal)
        {
            row.reports.remove(old);
        }
        row.reports.push(ReportRow { report: Some(Box::new(report.clone())), acked: false });
        Action::Report(Box::new(report))
    }

    /// Sends earlier reports again, with the same numbers, and waits for their acknowledgement again.
    pub(super) fn repeat(&mut self, key: AttemptKey, wanted: impl Fn(&Kind) -> bool, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key) else { return };
        for kept in &mut row.reports {
            if kind_of(kept).is_some_and(|kind| wanted(&kind)) {
                kept.acked = false;
                out.extend(kept.report.clone().map(Action::Report));
            }
        }
    }

    pub(super) fn has_report(&self, key: AttemptKey, kind: &Kind) -> bool {
        let Some(row) = self.attempts.get(&key) else { return false };
        row.reports.iter().any(|kept| kind_of(kept).as_ref() == Some(kind))
    }

    // Not in the journal: after a restart the report is repeated, and the leader ignores it.
    pub(super) fn on_acked(&mut self, seq: u64) {
        let kept = self.attempts.values_mut().flat_map(|row| &mut row.reports);
        for kept in kept.filter(|kept| kept.report.as_ref().is_some_and(|report| report.seq == seq)) {
            kept.acked = true;
        }
    }

    /// Whether any report is not acknowledged.
    #[must_use]
    pub fn has_news(&self) -> bool {
        self.attempts.values().flat_map(|row| &row.reports).any(|kept| !kept.acked)
    }

    /// Reports that are not acknowledged, in their order. `now`: the clock of [`Agent::on`], ms.
    #[must_use]
    pub fn unacknowledged(&self, now: u64) -> Vec<wire::Report> {
        let mut reports = Vec::new();
        for row in self.attempts.values() {
            for mut report in row.reports.iter().filter(|kept| !kept.acked).filter_map(|kept| kept.report.clone()) {
                if let Some(Body::Prepared(prepared @ RecordPrepared { launched: true, .. })) = &mut report.body {
                    prepared.age_ms = now.saturating_sub(row.running_since_ms);
                }
                reports.push(*report);
            }
        }
        reports.sort_by_key(|report| report.seq);
        reports
    }

    pub(super) fn prepared(&self, key: AttemptKey, launched: bool) -> Body {
        let (node, epoch) = self.here();
        Body::Prepared(RecordPrepared { sluid: key.sluid, attempt: key.attempt, node, epoch, launched, age_ms: 0 })
    }

    pub(super) fn refused(
        &self,
        key: AttemptKey,
        why: &str,
        prolog_failed: bool,
        epilog_failure: Option<String>,
    ) -> Body {
        let (node, epoch) = self.here();
        let (sluid, attempt, why) = (key.sluid, key.attempt, why.to_owned());
        let epilog_failure = epilog_failure.unwrap_or_default();
        Body::Refused(RecordRefused {
            sluid,
            attempt,
            node,
            epoch,
            why,
            tombstone: true,
            prolog_failed,
            epilog_failure,
        })
    }

    /// A refusal of an attempt that was prepared. Its release is reported later, as usual.
    pub(super) fn not_launched(&self, key: AttemptKey, why: &str) -> Body {
        let (node, epoch) = self.here();
        let (sluid, attempt, why) = (key.sluid, key.attempt, why.to_owned());
        Body::Refused(RecordRefused { sluid, attempt, node, epoch, why, ..RecordRefused::default() })
    }

    pub(super) fn step_started(&self, step: StepKey) -> Body {
        let (node, epoch) = self.here();
        let AttemptKey { sluid, attempt } = step.attempt;
        Body::StepStarted(RecordStepStarted { sluid, attempt, node, epoch, step_id: step.step })
    }

    pub(super) fn step_exit(&self, step: StepKey) -> Body {
        Body::StepExit(self.exit_of(step))
    }

    /// The release that follows directly from a step's exit, and includes it.
    pub(super) fn released_by_exit(&self, step: StepKey) -> Body {
        let exit = Some(self.exit_of(step));
        match self.released(step.attempt) {
            Body::Released(released) => Body::Released(RecordReleased { exit, ..released }),
            other => other,
        }
    }

    fn exit_of(&self, step: StepKey) -> RecordStepExit {
        let (node, epoch) = self.here();
        let AttemptKey { sluid, attempt } = step.attempt;
        let row = self.attempts.get(&step.attempt).and_then(|row| row.steps.iter().find(|s| s.step == step.step));
        let exit = row.and_then(|row| row.exit.clone()).unwrap_or_default();
        RecordStepExit { sluid, attempt, node, epoch, step_id: step.step, exit }
    }

    pub(super) fn released(&self, key: AttemptKey) -> Body {
        let (node, epoch) = self.here();
        let drain_reason = self.attempts.get(&key).map(|row| row.drain_reason.clone()).unwrap_or_default();
        Body::Released(RecordReleased {
            sluid: key.sluid,
            attempt: key.attempt,
            node,
            epoch,
            drain_reason,
            ..Default::default()
        })
    }

    pub(super) fn not_released(&self, key: AttemptKey, drain_reason: String) -> Body {
        let (node, epoch) = self.here();
        let AttemptKey { sluid, attempt } = key;
        Body::Released(RecordReleased {
            sluid,
            attempt,
            node,
            epoch,
            drain_reason,
            kill_failed: true,
            ..Default::default()
        })
    }

    pub(super) fn signalled(&self, key: AttemptKey, signal: &wire::SignalTasks) -> Body {
        let (node, epoch) = self.here();
        Body::Signalled(RecordSignalled {
            sluid: key.sluid,
            node,
            epoch,
            step_id: signal.step_id,
            signal_id: signal.signal_id,
        })
    }

    fn here(&self) -> (u32, u64) {
        (self.registration.node, self.registration.epoch)
    }
}

fn kind_of(row: &ReportRow) -> Option<Kind> {
    row.report.as_ref().and_then(|report| report.body.as_ref()).map(Kind::of)
}
