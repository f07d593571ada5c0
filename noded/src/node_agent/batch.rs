//! The agent's decisions that wait for one write of the journal.

use std::collections::BTreeMap;

use muster_model::agent::{Action, Record, StepKey, record};
use muster_proto::wire::{Report, from_node};
use prost::Message;

use super::journal_writer::Survives;

/// A batch with so many bytes of records takes no more orders. It grows for as long as the spool hangs.
const BATCH_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The same for its actions.
const BATCH_ACTIONS_MAX: usize = 16 * 1024;

#[derive(Default)]
pub(super) struct Batch {
    pub(super) records: Vec<Vec<u8>>,
    bytes: usize,
    /// A record says whom this node obeys, or who it is.
    has_authority: bool,
    /// The lease has run out, or has another length. It must not be renewed before this is written.
    pub(super) changes_lease: bool,
    /// The node has other witnesses. It may ask them at once, but no Hello may name them before this is written.
    pub(super) changes_witnesses: bool,
    pub(super) actions: Vec<Action>,
    /// Steps whose exits are among the records.
    pub(super) exits: Vec<StepKey>,
    /// What a new session is told before the reports.
    pub(super) opening: Vec<from_node::Body>,
    /// Reports by their numbers, so that a repeated one waits only once.
    pub(super) reports: BTreeMap<u64, Report>,
}

impl Batch {
    pub(super) fn add(&mut self, action: Action) {
        match action {
            Action::Journal(record) => self.add_record(&record),
            Action::Report(report) => drop(self.reports.insert(report.seq, *report)),
            // The agent repeats it until the step has ended.
            Action::Kill { .. } if self.actions.contains(&action) => {}
            action => {
                self.changes_lease |= matches!(action, Action::LeaseOver { .. });
                self.actions.push(action);
            }
        }
    }

    fn add_record(&mut self, record: &Record) {
        match &record.body {
            Some(record::Body::Witnesses(_)) => {
                self.has_authority = true;
                self.changes_witnesses = true;
            }
            Some(record::Body::Registration(_) | record::Body::Boot(_)) => {
                self.has_authority = true;
                self.changes_lease = true;
            }
            Some(record::Body::FencingToken(_)) => self.has_authority = true,
            Some(record::Body::Attempt(_) | record::Body::Forgotten(_)) | None => {}
        }
        self.bytes += record.encoded_len();
        self.records.push(record.encode_to_vec());
    }

    /// Whether the batch has nothing to write, and no message that needs a sync.
    pub(super) fn needs_no_write(&self) -> bool {
        self.records.is_empty() && self.reports.is_empty()
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes >= BATCH_BYTES_MAX || self.actions.len() >= BATCH_ACTIONS_MAX
    }

    pub(super) fn survives(&self) -> Survives {
        if self.has_authority || !self.reports.is_empty() { Survives::PowerCut } else { Survives::DeathOfDaemon }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A step whose start waits for the spool would otherwise begin under a new lease, while its job runs elsewhere.
    #[test]
    fn the_end_of_the_lease_holds_up_renewals_and_other_actions_do_not() {
        let mut batch = Batch::default();
        batch.add(Action::RegisterAgain);
        assert!(!batch.changes_lease);
        batch.add(Action::LeaseOver { attempts: 1 });
        assert!(batch.changes_lease, "a renewal may overtake the end of the lease");
    }

    #[test]
    fn other_witnesses_hold_up_no_renewal() {
        let mut batch = Batch::default();
        let body = Some(record::Body::Witnesses(Default::default()));
        batch.add(Action::Journal(Box::new(Record { next_seq: 1, body, log_index: 0 })));
        assert!(batch.changes_witnesses && !batch.changes_lease);
        assert!(batch.survives() == Survives::PowerCut);
    }
}
