//! The loop that owns the agent. It takes inputs, passes them to the agent, and has the resulting actions carried out in order.
//!
//! It goes on sending heartbeats while a write of the journal hangs. It waits only for a write that changes the lease.

mod from_leader;

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::FutureExt;
use futures::future::OptionFuture;
use muster_channel::{Net, inside_folder};
use muster_model::agent::{Action, Agent, Input, StepKey};
use muster_proto::durable::{GpuHealth, RecordFeatures};
use muster_proto::wire::{FromNode, Heartbeat, Inventory, Report, from_node};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;
use tracing::warn;

use super::effects::Effects;
use super::key_tester::KeyTester;
use super::metering::Metering;
use super::progress::Progress;
use super::sampling::Sampling;
use crate::session::SessionEvent;
use crate::settings::Settings;
use crate::supervisors::Steps;

/// Unacknowledged reports are sent again this often.
const REPEAT_REPORTS: Duration = Duration::from_secs(5);
/// The longest time between two turns.
const IDLE: Duration = Duration::from_secs(30);
/// The loop turns with each repetition of the reports, so after this time without a turn the process has not run.
const STANDSTILL_MIN_MS: u64 = 2 * REPEAT_REPORTS.as_secs() * 1_000;
/// Inputs of one kind that share one turn, and one fsync.
const TURN_MAX: usize = 256;
/// Shortest heartbeat interval that a leader can set.
const HEARTBEAT_MS_MIN: u32 = 10;
/// How long a stop waits for the spool. After that the daemon ends as if it was killed, which loses nothing that it has reported.
const STOP_WAIT_MAX: Duration = Duration::from_secs(5);

/// Where inputs arrive.
pub(super) struct Inbox {
    pub(super) news: mpsc::Receiver<Input>,
    pub(super) session: mpsc::Receiver<SessionEvent>,
    pub(super) features: mpsc::Receiver<RecordFeatures>,
}

pub(super) struct AgentLoop {
    settings: Arc<Settings>,
    agent: Arc<Mutex<Agent>>,
    steps: Arc<dyn Steps>,
    effects: Effects,
    /// The open session. Dropping the sender closes it.
    leader: Option<mpsc::Sender<FromNode>>,
    /// The session has opened in this turn, and has had no heartbeat.
    is_session_new: bool,
    heartbeat_ms: u32,
    heartbeats: u64,
    /// The last heartbeat that a leader has answered.
    acked_seq: u64,
    /// SLUIDs of this node's jobs that have a silent node, as the leader said last.
    partly_silent: Vec<u64>,
    /// Why this node cannot run jobs, or empty.
    problem: watch::Receiver<String>,
    net: Arc<dyn Net>,
    /// As the leader said last.
    drained: watch::Sender<bool>,
    progress: Progress,
    /// When this loop has run last, by the boot-time clock. It is kept only under `muster inside`, whose steps are
    /// stopped together with their daemon.
    ran_at_ms: Option<u64>,
    /// `None`: this node has no GPUs to watch.
    gpu_health: Option<watch::Receiver<GpuHealth>>,
    pub(super) metering: Option<Metering>,
    pub(super) sampling: Option<Sampling>,
    pub(super) key_tester: Option<KeyTester>,
}

impl AgentLoop {
    pub(super) fn new(
        settings: Arc<Settings>,
        agent: Arc<Mutex<Agent>>,
        steps: Arc<dyn Steps>,
        effects: Effects,
        problem: watch::Receiver<String>,
        net: Arc<dyn Net>,
        drained: watch::Sender<bool>,
    ) -> Self {
        Self {
            progress: Progress::new(agent.clone(), steps.clone()),
            gpu_health: steps.gpu_health(),
            ran_at_ms: inside_folder().map(|_| (settings.boot_clock_ms)()),
            settings,
            agent,
            steps,
            effects,
            leader: None,
            is_session_new: false,
            heartbeat_ms: 0,
            heartbeats: 0,
            acked_seq: 0,
            partly_silent: Vec::new(),
            problem,
            net,
            drained,
            metering: None,
            sampling: None,
            key_tester: None,
        }
    }

    /// Runs until the daemon stops, or its journal cannot be written. `first` is what the journal says, and has the
    /// exits of the steps in `ended`.
    pub(super) async fn run(
        mut self,
        first: Vec<Action>,
        ended: Vec<StepKey>,
        mut inbox: Inbox,
        mut stopped: watch::Receiver<bool>,
    ) -> io::Result<()> {
        self.carry_out(first);
        ended.into_iter().for_each(|step| self.effects.add_exit(step));
        let mut served = tokio::select! {
            biased;
            () = stopped.wait_for(|stop| *stop).map(drop) => Ok(()),
            served = self.serve(&mut inbox) => served,
        };
        let steps = self.steps.clone();
        let stop = async {
            if served.is_ok() {
                served = self.stop().await;
            }
            steps.close().await;
        };
        if tokio::time::timeout(STOP_WAIT_MAX, stop).await.is_err() {
            warn!("the spool does not answer: this daemon ends without waiting for it");
        }
        served
    }

    async fn serve(&mut self, inbox: &mut Inbox) -> io::Result<()> {
        self.follow_shares().await;
        self.end_turn().await?;
        let mut repeat_at = Instant::now() + REPEAT_REPORTS;
        let mut heartbeat_at = Instant::now() + IDLE;
        loop {
            self.notice_standstill((self.settings.boot_clock_ms)());
            let wake = self.next_wake();
            tokio::select! {
                biased;
                messages = self.effects.finish_write() => self.send_all(messages?),
                // Before the news, so that the leader knows of a fault before a job that it has ended releases the node.
                Some(Ok(())) = OptionFuture::from(self.gpu_health.as_mut().map(watch::Receiver::changed)) => {
                    self.send_heartbeat();
                }
                Some(input) = inbox.news.recv() => self.on(input),
                Some(report) = inbox.features.recv() => self.send(from_node::Body::Features(report)),
                event = inbox.session.recv() => match event {
                    None => return Ok(()),
                    Some(event) => self.on_session(event),
                },
                () = tokio::time::sleep_until(heartbeat_at) => {
                    self.send_heartbeat();
                    heartbeat_at = self.next_heartbeat();
                }
                () = tokio::time::sleep_until(repeat_at) => {
                    self.repeat_reports();
                    self.await_sruns();
                    repeat_at = Instant::now() + REPEAT_REPORTS;
                }
                Some(()) = OptionFuture::from(self.metering.as_mut().map(Metering::count_next)) => {}
                () = tokio::time::sleep(wake) => self.on(Input::Tick),
            }
            self.take_waiting(inbox);
            self.follow_shares().await;
            self.end_turn().await?;
            if std::mem::take(&mut self.is_session_new) {
                self.send_heartbeat();
                heartbeat_at = self.next_heartbeat();
                self.end_turn().await?;
            }
        }
    }

    /// Carries out what is decided, and stores the energy until now.
    async fn stop(&mut self) -> io::Result<()> {
        self.write_all().await?;
        self.sampling.iter().for_each(Sampling::store);
        if let Some(metering) = self.metering.as_mut().filter(|it| it.is_on()) {
            metering.stop().await;
        }
        Ok(())
    }

    /// Comes before the reports of a turn, so that they have all the energy of what has ended.
    async fn follow_shares(&mut self) {
        let Some(metering) = self.metering.as_mut().filter(|it| it.is_on()) else { return };
        let shares = metering.shares_of(&self.agent.lock().expect("no holder of this lock panics"));
        metering.follow(shares).await;
    }

    /// Also takes the inputs that have arrived since, so that they share this turn and its fsync.
    fn take_waiting(&mut self, inbox: &mut Inbox) {
        for _ in 0..TURN_MAX {
            let Ok(input) = inbox.news.try_recv() else { break };
            self.on(input);
        }
        for _ in 0..TURN_MAX {
            // The opening of a session gets a turn of its own.
            if self.leader.is_none() || self.is_session_new {
                break;
            }
            let Ok(event) = inbox.session.try_recv() else { break };
            self.on_session(event);
        }
    }

    async fn end_turn(&mut self) -> io::Result<()> {
        if self.effects.changes_lease() {
            return self.write_all().await;
        }
        self.begin_write();
        // A journal in memory is written at once.
        if let Some(messages) = self.effects.finish_write().now_or_never() {
            self.send_all(messages?);
            self.begin_write();
        }
        Ok(())
    }

    /// Waits until all that is decided is written and carried out.
    async fn write_all(&mut self) -> io::Result<()> {
        self.begin_write();
        while self.effects.is_writing() {
            let messages = self.effects.finish_write().await?;
            self.send_all(messages);
            self.begin_write();
        }
        Ok(())
    }

    fn begin_write(&mut self) {
        let complete = |report: &mut Report| {
            self.metering.iter().for_each(|metering| metering.complete(report));
            self.sampling.iter().for_each(|sampling| sampling.complete(report));
        };
        let snapshot = || self.agent.lock().expect("no holder of this lock panics").snapshot();
        let messages = self.effects.begin_write(complete, snapshot);
        self.send_all(messages);
    }

    fn next_wake(&self) -> Duration {
        let deadline = self.agent().next_deadline_ms();
        let now = (self.settings.boot_clock_ms)();
        deadline.map_or(IDLE, |at| Duration::from_millis(at.saturating_sub(now)).clamp(Duration::from_millis(1), IDLE))
    }

    fn next_heartbeat(&self) -> Instant {
        let interval = Duration::from_millis(self.heartbeat_ms.max(HEARTBEAT_MS_MIN).into());
        Instant::now() + if self.leader.is_some() { interval } else { IDLE }
    }

    fn agent(&self) -> MutexGuard<'_, Agent> {
        self.agent.lock().expect("no holder of this lock panics")
    }

    fn on(&mut self, input: Input) {
        let now = (self.settings.boot_clock_ms)();
        self.notice_standstill(now);
        let ended = if let Input::StepExited { step, .. } = &input { Some(*step) } else { None };
        let actions = self.agent().on(input, now);
        self.carry_out(actions);
        if let Some(step) = ended {
            self.effects.add_exit(step);
        }
    }

    fn notice_standstill(&mut self, now: u64) {
        let Some(ran_at_ms) = &mut self.ran_at_ms else { return };
        let for_ms = now.saturating_sub(std::mem::replace(ran_at_ms, now));
        if for_ms >= STANDSTILL_MIN_MS {
            let actions = self.agent().on(Input::StoodStill { for_ms }, now);
            self.carry_out(actions);
        }
    }

    fn carry_out(&mut self, actions: Vec<Action>) {
        self.steps.set_lease_relied_on(self.agent().is_lease_relied_on());
        self.effects.add(actions);
        if self.effects.take_needs_session() {
            self.leader = None;
        }
    }

    fn send_heartbeat(&mut self) {
        if self.leader.is_none() {
            return;
        }
        self.heartbeats += 1;
        // The agent learns of it before it is sent, because the node's lease counts from here.
        self.on(Input::Beat { seq: self.heartbeats });
        self.progress.follow();
        let load = self.steps.load();
        let reading = self.metering.as_ref().and_then(Metering::reading);
        let frozen = self.agent().frozen_attempts((self.settings.boot_clock_ms)());
        let heartbeat = Heartbeat {
            frozen,
            seq: self.heartbeats,
            acked_seq: self.acked_seq,
            unvouched_ms: self.agent().unvouched_ms((self.settings.boot_clock_ms)()),
            load_hundredths: load.load_hundredths,
            free_mem_mib: load.free_mem_mib,
            trust_version: self.net.trust_version(),
            certificates_end_s: self.net.certificates_end_s().unwrap_or(0),
            refused_orders: self.effects.refused_orders(),
            problem: self.problem.borrow().clone(),
            reading,
            troubles: self.steps.troubles(),
            gpus: self.gpu_health.as_ref().map(|health| health.borrow().clone()),
            quiet_times: self.progress.quiet_times(),
            idle_gpus: self.sampling.as_ref().map(Sampling::idle_gpus).unwrap_or_default(),
            gpu_activity: self.sampling.as_ref().map(Sampling::gpu_activity).unwrap_or_default(),
            key_test: self.key_tester.as_ref().and_then(KeyTester::newest),
            // The session adds the clock.
            ..Heartbeat::default()
        };
        self.send(from_node::Body::Heartbeat(heartbeat));
        // The leader answers with the attempts that may be forgotten. Only that shortens the journal.
        let attempts = self.agent().forgettable();
        if !attempts.is_empty() {
            self.send(from_node::Body::Inventory(Inventory { attempts }));
        }
    }

    /// A lost connection is no evidence that srun has ended while this node, or another node of the job, is cut off.
    fn await_sruns(&self) {
        let is_cut_off = self.leader.is_none() || self.heartbeats > self.acked_seq + 1;
        if !is_cut_off && self.partly_silent.is_empty() {
            return;
        }
        for row in self.agent().attempts().filter(|row| is_cut_off || self.partly_silent.contains(&row.sluid)) {
            // A step that has ended may still keep its last output.
            for step in &row.steps {
                self.steps.await_srun(StepKey { attempt: row.key(), step: step.step });
            }
        }
    }

    fn repeat_reports(&mut self) {
        if self.leader.is_none() {
            return;
        }
        let reports = self.agent().unacknowledged((self.settings.boot_clock_ms)());
        self.effects.add(reports.into_iter().map(|report| Action::Report(Box::new(report))).collect());
    }

    fn send_all(&mut self, messages: Vec<from_node::Body>) {
        for body in messages {
            self.send(body);
        }
    }

    /// Sends if there is a session with room. Otherwise a later session repeats the message.
    fn send(&mut self, body: from_node::Body) {
        let Some(leader) = &self.leader else { return };
        if leader.try_send(FromNode { body: Some(body) }).is_err() {
            warn!("too many messages wait for the leader: closing the session");
            self.leader = None;
        }
    }
}
