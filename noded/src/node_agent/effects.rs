//! Carries out what the agent decided in one turn: records are written first, actions follow in order, reports come last.
//!
//! Attempts, steps and exits are written before their effect, so that they survive the death of this daemon. They are synced before
//! they are reported to the leader, once for everything that came in together. The leader's authority and the registration are synced
//! before they are acted upon. A power cut needs no more: it ends all processes with the kernel, and the next boot id proves that.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_model::agent::{Action, Record, record};
use muster_proto::wire::{Report, RunHelpers};
use prost::Message;
use tokio::sync::watch;
use tracing::{error, info, warn};

use crate::journal::JournalStore;
use crate::session::Witnesses;
use crate::supervisors::{Ending, Steps};

/// The journal is compacted when it has this many bytes: some thousand records, or few of a job with long texts.
const COMPACT_BYTES: usize = 4 * 1024 * 1024;

pub(super) struct Effects {
    steps: Arc<dyn Steps>,
    journal: Arc<dyn JournalStore>,
    witnesses: Witnesses,
    helper_orders: watch::Sender<RunHelpers>,
    journal_bytes: usize,
    compact_at: usize,
    /// Records were written and not synced yet.
    is_unsynced: bool,
    /// Unsynced records have to be synced before the next action.
    must_sync: bool,
    /// Reports of this turn, which wait for the sync.
    reports: Vec<Report>,
    /// The agent has to register again.
    needs_session: bool,
    refused_orders: u64,
    /// Identifies the last reboot for which the program was run.
    reboot_ms: u64,
}

impl Effects {
    pub(super) fn new(
        steps: Arc<dyn Steps>,
        journal: Arc<dyn JournalStore>,
        witnesses: Witnesses,
        helper_orders: watch::Sender<RunHelpers>,
        records: &[Vec<u8>],
    ) -> Self {
        Self {
            steps,
            journal,
            witnesses,
            helper_orders,
            journal_bytes: bytes_of(records),
            compact_at: COMPACT_BYTES,
            is_unsynced: false,
            must_sync: false,
            reports: Vec::new(),
            needs_session: false,
            refused_orders: 0,
            reboot_ms: 0,
        }
    }

    /// Orders that this node did not carry out.
    pub(super) fn refused_orders(&self) -> u64 {
        self.refused_orders
    }

    pub(super) fn carry_out(&mut self, actions: Vec<Action>) -> io::Result<()> {
        let mut records = Vec::new();
        for action in actions {
            match action {
                Action::Journal(record) => {
                    self.must_sync |= is_about_authority(&record);
                    records.push(record.encode_to_vec());
                }
                Action::Report(report) => self.reports.push(*report),
                action => {
                    self.write(&mut records)?;
                    if self.must_sync {
                        self.sync()?;
                    }
                    self.act(action);
                }
            }
        }
        self.write(&mut records)
    }

    /// Whether the agent decided to register again since this was called last.
    pub(super) fn take_needs_session(&mut self) -> bool {
        std::mem::take(&mut self.needs_session)
    }

    /// Syncs if that is necessary, and returns the reports that may be sent now.
    pub(super) fn end_turn(&mut self) -> io::Result<Vec<Report>> {
        if self.must_sync || (self.is_unsynced && !self.reports.is_empty()) {
            self.sync()?;
        }
        Ok(std::mem::take(&mut self.reports))
    }

    /// Replaces a long journal by a snapshot.
    pub(super) fn compact(&mut self, snapshot: impl FnOnce() -> Vec<Record>) -> io::Result<()> {
        if self.journal_bytes < self.compact_at {
            return Ok(());
        }
        let snapshot: Vec<Vec<u8>> = snapshot().iter().map(Message::encode_to_vec).collect();
        match self.journal.replace(&snapshot) {
            Err(e) if matches!(e.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) => {
                warn!("the journal cannot be compacted now: {e}");
                self.compact_at = self.journal_bytes + COMPACT_BYTES / 4;
                return Ok(());
            }
            replaced => replaced?,
        }
        self.journal_bytes = bytes_of(&snapshot);
        self.compact_at = COMPACT_BYTES.max(2 * self.journal_bytes);
        Ok(())
    }

    fn write(&mut self, records: &mut Vec<Vec<u8>>) -> io::Result<()> {
        if records.is_empty() {
            return Ok(());
        }
        self.journal.append(records)?;
        self.is_unsynced = true;
        self.journal_bytes += bytes_of(records);
        records.clear();
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        (self.must_sync, self.is_unsynced) = (false, false);
        self.journal.sync()
    }

    fn act(&mut self, action: Action) {
        match action {
            Action::Journal(_) | Action::Report(_) => unreachable!("the caller collects them"),
            Action::RunProlog { attempt, prepare } => self.steps.prolog(attempt, *prepare),
            Action::StartStep { step, launch } => self.steps.start(step, *launch),
            Action::StartExtern { step, prepare } => self.steps.start_extern(step, *prepare),
            Action::Signal { step, signal, batch_only } => self.steps.signal(step, signal, batch_only),
            Action::EndStep { step, cause, kill_wait_s, whole, at_once } => {
                self.steps.end(step, Ending { cause, kill_wait_s, whole, at_once });
            }
            Action::Notify { step, text } => self.steps.notify(step, text),
            Action::Suspend { step, suspended } => self.steps.suspend(step, suspended),
            Action::Kill { step } => self.steps.kill(step),
            Action::VerifyEmpty { attempt } => self.steps.verify_empty(attempt),
            Action::RunEpilog { attempt, prepare } => self.steps.epilog(attempt, *prepare),
            Action::Clean { attempt } => self.steps.clean(attempt),
            Action::RunHelpers(order) => drop(self.helper_orders.send_replace(order)),
            Action::Reboot { issued_ms, features } => {
                if std::mem::replace(&mut self.reboot_ms, issued_ms) != issued_ms {
                    self.steps.reboot(features);
                }
            }
            Action::KeepLease { until_ms } => self.steps.keep_lease(until_ms),
            Action::AskWitnesses { asked_ms, lease_ms, within_ms, witnesses } => {
                self.witnesses.ask(witnesses, asked_ms, lease_ms, Duration::from_millis(within_ms));
            }
            Action::LeaseOver { attempts: 0 } => {
                info!("this node's lease has ended: it starts no jobs until a leader renews it")
            }
            Action::LeaseOver { attempts } => {
                error!(
                    "this node's lease has ended: ending {attempts} attempts, and starting no jobs until it is renewed"
                );
            }
            Action::RegisterAgain => {
                info!("registering again, for this node's lease");
                self.needs_session = true;
            }
            Action::Refuse { why } => {
                self.refused_orders += 1;
                warn!("refused: {why}");
            }
        }
    }
}

fn bytes_of(records: &[Vec<u8>]) -> usize {
    records.iter().map(Vec::len).sum()
}

/// Whom this node obeys and who it is has to survive a power cut.
fn is_about_authority(record: &Record) -> bool {
    match &record.body {
        Some(record::Body::FencingToken(_) | record::Body::Registration(_) | record::Body::Boot(_)) => true,
        Some(record::Body::Witnesses(_)) => true,
        Some(record::Body::Attempt(_) | record::Body::Forgotten(_)) | None => false,
    }
}
