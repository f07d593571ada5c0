//! Carries out what the agent decided: records are written first, actions follow in order, reports come last.
//!
//! Attempts, steps and exits are written before their effect, so that they survive the death of this daemon. They are synced before
//! they are reported to the leader, once for everything that came in together. The leader's authority and the registration are synced
//! before they are acted upon. A power cut needs no more: it ends all processes with the kernel, and the next boot id proves that.
//!
//! The spool can hang, so no call here waits for it. What is decided during a write goes into the next batch. Only a renewal of
//! the lease overtakes the batches, unless one of them changes the lease
//! (docs/internals/steps.md#the-journal-and-the-spool).

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_model::agent::{Action, Record, StepKey};
use muster_proto::wire::{Report, RunHelpers, from_node};
use tokio::sync::watch;
use tracing::{error, info, warn};

use super::batch::Batch;
use super::journal_writer::JournalWriter;
use crate::session::Witnesses;
use crate::supervisors::{Ending, Steps};

/// Where the other parts of the daemon learn what has been carried out.
pub(super) struct Announcements {
    pub(super) helper_orders: watch::Sender<RunHelpers>,
    /// The steps that the agent knows, but whose start waits for the journal. The API is also woken after each turn.
    pub(super) waiting_steps: watch::Sender<BTreeSet<StepKey>>,
    /// Whether the journal has the lease that the agent would name in a Hello.
    pub(super) is_lease_stored: watch::Sender<bool>,
    /// Whether it has the agent's witnesses.
    pub(super) are_witnesses_stored: watch::Sender<bool>,
}

pub(super) struct Effects {
    steps: Arc<dyn Steps>,
    journal: JournalWriter,
    witnesses: Witnesses,
    announcements: Announcements,
    /// Its records are being written.
    writing: Option<Batch>,
    next: Batch,
    /// The agent has to register again.
    needs_session: bool,
    refused_orders: u64,
    /// Identifies the last reboot for which the program was run.
    reboot_ms: u64,
}

impl Effects {
    pub(super) fn new(
        steps: Arc<dyn Steps>,
        journal: JournalWriter,
        witnesses: Witnesses,
        announcements: Announcements,
    ) -> Self {
        Self {
            steps,
            journal,
            witnesses,
            announcements,
            writing: None,
            next: Batch::default(),
            needs_session: false,
            refused_orders: 0,
            reboot_ms: 0,
        }
    }

    /// Orders that this node did not carry out.
    pub(super) fn refused_orders(&self) -> u64 {
        self.refused_orders
    }

    /// Carries out what needs no record, and adds the rest to the next batch.
    pub(super) fn add(&mut self, actions: Vec<Action>) {
        for action in actions {
            match &action {
                Action::KeepLease { .. } | Action::Thaw { .. } | Action::AskWitnesses { .. }
                    if !self.changes_lease() =>
                {
                    self.act(action)
                }
                Action::RegisterAgain | Action::Refuse { .. } => self.act(action),
                Action::StartStep { step, .. } | Action::StartExtern { step, .. } => {
                    self.announcements.waiting_steps.send_if_modified(|steps| steps.insert(*step));
                    self.next.add(action);
                }
                _ => self.next.add(action),
            }
        }
        self.announce_lease();
    }

    /// The exit of `step` is among the records that were added.
    pub(super) fn add_exit(&mut self, step: StepKey) {
        self.next.exits.push(step);
    }

    /// The first messages of a new session. They replace those that still wait for an earlier one.
    pub(super) fn open_session(&mut self, opening: Vec<from_node::Body>) {
        if let Some(writing) = &mut self.writing {
            writing.opening.clear();
            writing.reports.clear();
        }
        self.next.opening = opening;
    }

    /// Whether the agent decided to register again since this was called last.
    pub(super) fn take_needs_session(&mut self) -> bool {
        std::mem::take(&mut self.needs_session)
    }

    /// Whether so much waits for the journal that the agent must get no more orders.
    pub(super) fn is_full(&self) -> bool {
        self.next.is_full()
    }

    /// Whether a change of the lease waits for the journal.
    pub(super) fn changes_lease(&self) -> bool {
        self.next.changes_lease || self.writing.as_ref().is_some_and(|batch| batch.changes_lease)
    }

    /// Whether other witnesses wait for the journal.
    pub(super) fn changes_witnesses(&self) -> bool {
        self.next.changes_witnesses || self.writing.as_ref().is_some_and(|batch| batch.changes_witnesses)
    }

    pub(super) fn is_writing(&self) -> bool {
        self.writing.is_some()
    }

    /// Begins to write the next batch, unless a write is under way. Returns the messages that may be sent now.
    pub(super) fn begin_write(
        &mut self,
        complete_report: impl FnMut(&mut Report),
        snapshot: impl FnOnce() -> Vec<Record>,
    ) -> Vec<from_node::Body> {
        if self.is_writing() {
            return Vec::new();
        }
        let mut batch = std::mem::take(&mut self.next);
        if batch.needs_no_write() {
            return self.carry_out(batch);
        }
        batch.reports.values_mut().for_each(complete_report);
        self.journal.begin(std::mem::take(&mut batch.records), batch.survives(), snapshot);
        self.writing = Some(batch);
        Vec::new()
    }

    /// Waits for the write that is under way, carries out its actions, and returns the messages that may be sent now.
    /// Nothing is lost if this is cancelled.
    pub(super) async fn finish_write(&mut self) -> io::Result<Vec<from_node::Body>> {
        self.journal.ended().await?;
        let batch = self.writing.take().expect("a write that ends has begun");
        Ok(self.carry_out(batch))
    }

    fn carry_out(&mut self, batch: Batch) -> Vec<from_node::Body> {
        let Batch { actions, exits, mut opening, reports, .. } = batch;
        let mut started = Vec::new();
        for action in actions {
            if let Action::StartStep { step, .. } | Action::StartExtern { step, .. } = &action {
                started.push(*step);
            }
            self.act(action);
        }
        for step in exits {
            self.steps.on_exit_recorded(step);
        }
        self.announcements.waiting_steps.send_modify(|steps| steps.retain(|step| !started.contains(step)));
        self.announce_lease();
        opening.extend(reports.into_values().map(from_node::Body::Report));
        opening
    }

    fn announce_lease(&self) {
        let is_stored = !self.changes_lease();
        self.announcements.is_lease_stored.send_if_modified(|was| std::mem::replace(was, is_stored) != is_stored);
        self.announcements.are_witnesses_stored.send_replace(!self.changes_witnesses());
    }

    fn act(&mut self, action: Action) {
        match action {
            Action::Journal(_) | Action::Report(_) => unreachable!("the batch keeps them apart"),
            Action::RunProlog { attempt, prepare } => self.steps.prolog(attempt, *prepare),
            Action::StartStep { step, launch } => self.steps.start(step, *launch),
            Action::StartExtern { step, prepare } => self.steps.start_extern(step, *prepare),
            Action::Signal { step, signal, batch_only } => self.steps.signal(step, signal, batch_only),
            Action::EndStep { step, cause, kill_wait_s, whole, at_once } => {
                self.steps.end(step, Ending { cause, kill_wait_s, whole, at_once });
            }
            Action::Notify { step, text } => self.steps.notify(step, text),
            Action::SetEndReason { step, reason } => self.steps.set_end_reason(step, reason),
            Action::Suspend { step, suspended } => self.steps.suspend(step, suspended),
            Action::LowerMemory { step, mem_mib } => self.steps.lower_memory(step, mem_mib),
            Action::Kill { step } => self.steps.kill(step),
            Action::VerifyEmpty { attempt } => self.steps.verify_empty(attempt),
            Action::RunEpilog { attempt, prepare } => self.steps.epilog(attempt, *prepare),
            Action::Clean { attempt } => self.steps.clean(attempt),
            Action::RunHelpers(order) => drop(self.announcements.helper_orders.send_replace(order)),
            Action::Reboot { issued_ms, features } => {
                if std::mem::replace(&mut self.reboot_ms, issued_ms) != issued_ms {
                    self.steps.reboot(features);
                }
            }
            Action::KeepLease { until_ms } => self.steps.keep_lease(until_ms),
            Action::AskWitnesses { asked_ms, lease_ms, within_ms, witnesses } => {
                self.witnesses.ask(witnesses, asked_ms, lease_ms, Duration::from_millis(within_ms));
            }
            Action::Thaw { steps, until_ms } => self.steps.thaw(&steps, until_ms),
            Action::Frozen { attempts } => {
                warn!("{attempts} attempts are frozen until a leader confirms them, or says that they were given up");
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
