//! Keeps the node's ledger of energy: samples at each change of the jobs' shares, stores it, and completes reports.
//!
//! Meters are read by another task. One that hangs delays the agent once, and only briefly.

use std::sync::Arc;
use std::time::Duration;

use muster_model::agent::{Agent, AttemptKey, StepKey};
use muster_model::energy::{Ledger, Shares, shares, whole_degrees};
use muster_proto::durable::{EnergyLedger, NodeReading, RecordStepExit};
use muster_proto::wire::{Report, report::Body};
use tokio::sync::{Notify, mpsc, watch};

use super::ledger_file::LedgerFile;
use crate::settings::{Meters, Samples, Settings};
use crate::supervisors::Steps;

/// How long the start or end of a job or step waits for the meters of energy.
const SAMPLE_WAIT_MAX: Duration = Duration::from_millis(500);

pub(super) struct Metering {
    settings: Arc<Settings>,
    meters: Arc<dyn Meters>,
    /// The node's API reads it too.
    ledger: watch::Sender<Ledger>,
    file: LedgerFile,
    wanted: Arc<Notify>,
    samples: mpsc::Receiver<Samples>,
    /// Samples were asked for, and have not come.
    is_late: bool,
    /// When the last samples were counted.
    sampled_ms: Option<u64>,
    /// Jobs that the ledger finds now have begun before its meters.
    has_new_meters: bool,
    inlet_celsius: Option<i32>,
}

impl Metering {
    /// Continues the stored ledger, or begins one with `new_id`. `None`: the node has no meters.
    pub(super) fn start(
        settings: Arc<Settings>,
        steps: Arc<dyn Steps>,
        ledger: watch::Sender<Ledger>,
        new_id: impl Fn() -> u64,
    ) -> Option<Self> {
        let meters = settings.meters.clone()?;
        let (file, stored) = LedgerFile::open(steps, meters.store());
        ledger
            .send_replace(Ledger(stored.unwrap_or_else(|| EnergyLedger { id: new_id().max(1), ..Default::default() })));
        let (wanted, (sampled, samples)) = (Arc::new(Notify::new()), mpsc::channel(1));
        muster_channel::spawn(sample_loop(meters.clone(), wanted.clone(), sampled));
        let (is_late, sampled_ms, has_new_meters, inlet_celsius) = Default::default();
        Some(Self {
            settings,
            meters,
            ledger,
            file,
            wanted,
            samples,
            is_late,
            sampled_ms,
            has_new_meters,
            inlet_celsius,
        })
    }

    /// Waits for the next samples and counts them. Nothing is lost if this is cancelled.
    pub(super) async fn count_next(&mut self) {
        let Some(samples) = self.samples.recv().await else { return std::future::pending().await };
        let now_ms = (self.settings.boot_clock_ms)();
        (self.is_late, self.sampled_ms) = (false, Some(now_ms));
        self.inlet_celsius = samples.inlet_millidegrees.map(|it| whole_degrees(it, self.inlet_celsius));
        let had_meters = self.ledger.borrow().has_meters();
        if had_meters || !samples.meters.is_empty() {
            self.has_new_meters |= !had_meters;
            let origin = format!("{} {}", self.settings.boot_id, samples.kinds);
            self.change(|ledger, _| {
                ledger.set_origin(origin);
                ledger.add(&samples.meters, now_ms);
            });
        }
    }

    /// Whether [`Self::follow`] has anything to do.
    pub(super) fn is_on(&self) -> bool {
        self.ledger.borrow().is_in_use()
    }

    pub(super) fn shares_of(&self, agent: &Agent) -> Shares {
        shares(agent.attempts(), self.meters.node_cpus())
    }

    /// If the shares have changed, the energy until now goes to the previous ones.
    pub(super) async fn follow(&mut self, shares: Shares) {
        let has_new_meters = std::mem::take(&mut self.has_new_meters);
        if self.ledger.borrow().has_shares(&shares) {
            return self.ledger.send_modify(|ledger| ledger.forget_others(&shares));
        }
        self.sample_now().await;
        // The new shares begin where the previous ones end, however long it took to store the ledger.
        let sampled_ms = self.sampled_ms.filter(|_| !self.is_late);
        self.change(|ledger, now_ms| {
            ledger.set_shares(shares, sampled_ms.unwrap_or(now_ms));
            if has_new_meters {
                ledger.mark_estimates();
            }
        });
    }

    /// Counts the energy up to a stop of the daemon, which may be that of the machine.
    pub(super) async fn stop(&mut self) {
        self.sample_now().await;
        self.file.sync(&self.ledger.borrow());
    }

    async fn sample_now(&mut self) {
        if !self.samples.is_empty() {
            self.count_next().await;
        }
        self.wanted.notify_one();
        if self.is_late || tokio::time::timeout(SAMPLE_WAIT_MAX, self.count_next()).await.is_err() {
            self.is_late = true;
            self.change(|ledger, now_ms| ledger.add(&[], now_ms));
        }
    }

    fn change(&mut self, change: impl FnOnce(&mut Ledger, u64)) {
        self.ledger.send_modify(|ledger| change(ledger, (self.settings.boot_clock_ms)()));
        self.file.write(&self.ledger.borrow());
    }

    /// For a heartbeat, which does not wait for the spool. So it may have the energy of the heartbeat before. `None`: not known yet.
    pub(super) fn reading(&self) -> Option<NodeReading> {
        let mut energy = None;
        if self.is_on() {
            self.file.sync(&self.ledger.borrow());
            energy = Some(self.file.synced_reading()?);
        }
        self.sampled_ms.map(|_| NodeReading { energy, inlet_celsius: self.inlet_celsius, ..NodeReading::default() })
    }

    /// Adds the energy of a step or attempt that has ended. The report must wait for the next write of the journal.
    pub(super) fn complete(&self, report: &mut Report) {
        let ledger = self.ledger.borrow();
        let complete_exit = |it: &mut RecordStepExit| {
            let attempt = AttemptKey { sluid: it.sluid, attempt: it.attempt };
            it.exit.usage.energy = ledger.of_step(StepKey { attempt, step: it.step_id });
        };
        if let Some(Body::StepExit(exit)) = &mut report.body {
            complete_exit(exit);
        } else if let Some(Body::Released(released)) = &mut report.body {
            released.exit.iter_mut().for_each(complete_exit);
            let attempt = AttemptKey { sluid: released.sluid, attempt: released.attempt };
            released.energy = ledger.reading(Some(attempt));
            if released.energy.is_some() {
                self.file.sync(&ledger);
            }
        }
    }
}

async fn sample_loop(meters: Arc<dyn Meters>, wanted: Arc<Notify>, sampled: mpsc::Sender<Samples>) {
    loop {
        tokio::select! {
            biased;
            () = sampled.closed() => return,
            () = wanted.notified() => {}
            () = meters.due() => {}
        }
        if let Some(samples) = meters.read().await {
            let _ = sampled.send(samples).await;
        }
    }
}
