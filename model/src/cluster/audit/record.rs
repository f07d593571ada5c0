//! Joins the description of a command with its origin and its outcome.

use std::collections::BTreeSet;

use muster_proto::durable::{Answer, AuditRow, Channel, CodedRefusal, Origin, RecordAudit, TaskRange, command::Body};

use crate::cluster::command_result::is_admin;
use crate::cluster::description::{Description, shortened};
use crate::cluster::feature::Feature;
use crate::cluster::outcome::Outcome;
use crate::cluster::tables::audit::AuditSeries;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

/// Ranges of job ids in one entry of the audit. Further jobs are left out.
const JOB_RANGES_MAX: usize = 64;

impl Cluster {
    /// Runs `carry_out`, and writes the entry of `body`. A repeated request has none, and neither has a command of the
    /// leader or of a node that changed nothing.
    pub(crate) fn audited(
        &mut self,
        origin: &Origin,
        body: &Body,
        carry_out: impl FnOnce(&mut Self) -> Outcome,
    ) -> Outcome {
        let Some(description) = self.describe(body) else { return carry_out(self) };
        let (series, first_event) = (series_of(origin, body), self.events.len());
        let outcome = carry_out(self);
        match &outcome {
            Outcome::Done(answer) if self.is_fence_held_back(body, answer) => {
                let said = Description { action: "hold-back-fence".to_owned(), ..description };
                self.write_entry(series, origin, said.why(&answer.message), answer, first_event);
            }
            Outcome::Done(answer) => self.write_entry(series, origin, description, answer, first_event),
            Outcome::Rejected(answer) if series != AuditSeries::Cluster => {
                self.write_entry(series, origin, description, answer, first_event);
            }
            _ => {}
        }
        outcome
    }

    fn is_fence_held_back(&self, body: &Body, answer: &Answer) -> bool {
        matches!(body, Body::BeginFenceCall(_)) && answer.count == 0 && self.has(Feature::FenceProbes)
    }

    fn write_entry(&mut self, series: AuditSeries, origin: &Origin, said: Description, answer: &Answer, first: usize) {
        let changed = self.events[first..].iter().filter_map(|event| match event {
            Event::JobChanged { sluid, .. } => self.job_id_of(*sluid),
            _ => None,
        });
        let row = AuditRow {
            origin: Some(Origin { host: shortened(&origin.host), ..origin.clone() }),
            jobs: ranges(said.jobs.iter().copied().chain(changed).collect()),
            error: answer.error,
            message: if answer.error == 0 { String::new() } else { said.reason(&answer.message) },
            coded: answer.coded.as_deref().map(with_short_values),
            action: said.action,
            detail: said.detail,
            ..AuditRow::default()
        };
        self.write_audit(series, row);
    }
}

/// `RecordAudit` has the outcome that it records.
pub(crate) fn recorded_outcome(command: &RecordAudit) -> Outcome {
    Outcome::Done(Answer { error: command.error, message: command.message.clone(), ..Answer::default() })
}

/// The values can come from a user, and an entry of the audit has a limited size.
fn with_short_values(coded: &CodedRefusal) -> Box<CodedRefusal> {
    let values = coded.values.iter().map(|value| shortened(value)).collect();
    Box::new(CodedRefusal { code: coded.code, values })
}

fn series_of(origin: &Origin, body: &Body) -> AuditSeries {
    let is_work =
        matches!(body, Body::SubmitJob(_) | Body::CreateStep(_) | Body::SignalStep(_) | Body::EndAllocation(_));
    match origin.channel() {
        Channel::Leader | Channel::Node => AuditSeries::Cluster,
        _ if is_work => AuditSeries::Work,
        _ if is_admin(origin) => AuditSeries::Administrators,
        _ => AuditSeries::Users,
    }
}

fn ranges(ids: BTreeSet<u32>) -> Vec<TaskRange> {
    let mut ranges: Vec<TaskRange> = Vec::new();
    for id in ids.into_iter().filter(|id| *id != 0) {
        match ranges.last_mut() {
            Some(range) if range.last + 1 == id => range.last = id,
            _ => ranges.push(TaskRange { first: id, last: id, step: 1 }),
        }
    }
    ranges.truncate(JOB_RANGES_MAX);
    ranges
}
