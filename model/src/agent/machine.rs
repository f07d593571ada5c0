//! The state of the node's agent, and its only input.

use std::collections::BTreeMap;

use muster_proto::durable::{NodePhase, StepSpec};
use muster_proto::wire;

use super::lease::Lease;
use super::row::{ForgottenRow, RegistrationRow, record};
use super::witness::Witnessing;
use super::{Action, AttemptKey, AttemptRow, Input, Phase, Record, StepKey};

/// Forgotten attempts that are remembered, so that a late order cannot start one again. The
/// lowest SLUIDs are dropped first.
const FORGOTTEN_MAX: usize = 10_000;

/// Attempts that are reported as forgettable at a time.
const FORGETTABLE_MAX: usize = 1_000;

/// Settings of the configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AgentOptions {
    /// `KillWait`: time between SIGTERM and SIGKILL at a time limit.
    pub kill_wait_s: u32,
    /// Whether `Prolog` is configured.
    pub prolog: bool,
    /// Whether `Epilog` is configured.
    pub epilog: bool,
    /// Whether steps run in cgroups, which can be frozen.
    pub has_freezer: bool,
    /// Whether the site has set `ProofOfDeath`. Otherwise only a node with a freezer keeps a lease.
    pub names_proof: bool,
}

/// The node's agent: see the module.
#[derive(Debug, Clone, PartialEq)]
pub struct Agent {
    pub(super) options: AgentOptions,
    pub(super) newest: wire::FencingToken,
    pub(super) registration: RegistrationRow,
    pub(super) attempts: BTreeMap<AttemptKey, AttemptRow>,
    /// The highest forgotten attempt of each job.
    pub(super) forgotten: BTreeMap<u64, ForgottenRow>,
    /// Steps to launch as soon as their attempt is prepared. Not in the journal: after a
    /// restart the leader orders them again.
    pub(super) launches: BTreeMap<AttemptKey, Box<wire::LaunchStep>>,
    pub(super) next_seq: u64,
    pub(super) lease: Lease,
    /// Since when the steps are frozen, boot-time clock, ms. After a restart it follows from the end of the lease.
    pub(super) frozen_since_ms: Option<u64>,
    /// For how long attempts have stood still with the whole node, until a leader has extended their limits.
    pub(super) stood_still_ms: BTreeMap<AttemptKey, u64>,
    pub(super) witnessing: Witnessing,
    /// The current boot of the machine. Nothing from an earlier boot lives.
    pub(super) boot_id: String,
}

impl Agent {
    pub(super) fn empty(options: AgentOptions) -> Self {
        Self {
            options,
            newest: wire::FencingToken::default(),
            registration: RegistrationRow::default(),
            attempts: BTreeMap::new(),
            forgotten: BTreeMap::new(),
            launches: BTreeMap::new(),
            next_seq: 1,
            lease: Lease::default(),
            frozen_since_ms: None,
            stood_still_ms: BTreeMap::new(),
            witnessing: Witnessing::default(),
            boot_id: String::new(),
        }
    }

    /// Uses the settings of a new configuration. Steps and attempts that have begun keep theirs.
    pub fn set_options(&mut self, options: AgentOptions) {
        self.options = options;
    }

    /// Takes one event at `now_ms` (boot-time clock), and returns the actions to carry out.
    pub fn on(&mut self, input: Input, now_ms: u64) -> Vec<Action> {
        let mut out = Vec::new();
        // First of all: a late event must not find work that should have ended with the lease.
        self.end_lease_if_due(now_ms, &mut out);
        match input {
            Input::Registered(registered) => self.on_registered(&registered, now_ms, &mut out),
            Input::Order(order) => self.on_order(*order, now_ms, &mut out),
            Input::Beat { seq } => self.on_beat(seq, now_ms),
            Input::HeartbeatAcked(ack) => self.on_heartbeat_acked(&ack, now_ms, &mut out),
            Input::Vouched { asked_ms, witness } => self.on_vouched(asked_ms, witness, now_ms, &mut out),
            Input::BootOver => self.end_all_at_once(now_ms, &mut out),
            Input::PrologEnded { attempt, failure, epilog_failure } => {
                self.on_prolog_ended(attempt, failure, epilog_failure, now_ms, &mut out);
            }
            Input::StepStarted { step } => self.on_step_started(step, &mut out),
            Input::StepExited { step, exit } => self.on_step_exited(step, exit, now_ms, &mut out),
            Input::ThawFailed { step } => self.on_thaw_failed(step, now_ms, &mut out),
            Input::ContainmentEmpty { attempt } => self.on_empty(attempt, &mut out),
            Input::KillFailed { attempt, drain_reason } => self.on_kill_failed(attempt, drain_reason, &mut out),
            Input::EpilogEnded { attempt, failure } => self.on_epilog_ended(attempt, failure, &mut out),
            Input::Acked { seq } => self.on_acked(seq),
            Input::StoodStill { for_ms } => self.on_stood_still(for_ms),
            Input::Tick => self.on_tick(now_ms, &mut out),
        }
        if self.frozen_since_ms.is_some() && !self.attempts.values().any(|row| self.is_frozen(row)) {
            self.frozen_since_ms = None;
        }
        self.register_again_if_due(now_ms, &mut out);
        self.ask_witnesses_if_due(now_ms, &mut out);
        out
    }

    fn on_registered(&mut self, registered: &wire::Registered, now_ms: u64, out: &mut Vec<Action>) {
        if let Some(fencing_token) = &registered.fencing_token
            && let Err(why) = self.admit(fencing_token, now_ms, out)
        {
            return out.push(Action::Refuse { why });
        }
        let told = RegistrationRow { node: registered.node, epoch: registered.epoch, ..self.registration };
        if told != self.registration {
            self.registration = told;
            out.push(self.journal(record::Body::Registration(told)));
        }
        self.witnesses_registered(registered.witnesses.clone().unwrap_or_default(), now_ms, out);
        self.lease_registered(registered.lease_ms, registered.lease_wanted_ms, now_ms, out);
    }

    /// Refuses an outdated fencing token, and remembers a newer one.
    pub(super) fn admit(
        &mut self,
        fencing_token: &wire::FencingToken,
        now_ms: u64,
        out: &mut Vec<Action>,
    ) -> Result<(), String> {
        let newest = &self.newest;
        if !newest.cluster_id.is_empty() && newest.cluster_id != fencing_token.cluster_id {
            return Err("an order of another cluster".into());
        }
        let (told, known) = ((fencing_token.generation, fencing_token.term), (newest.generation, newest.term));
        if told < known {
            return Err(format!("an order of an older authority: {told:?}, and {known:?} was seen"));
        }
        if told != known || newest.cluster_id != fencing_token.cluster_id {
            if fencing_token.generation != newest.generation {
                // A restored cluster cannot know whether its lost entries had started these jobs again.
                self.end_freeze(&[], now_ms, out);
            }
            self.newest = fencing_token.clone();
            out.push(self.journal(record::Body::FencingToken(fencing_token.clone())));
        }
        self.newest.log_index = self.newest.log_index.max(fencing_token.log_index);
        Ok(())
    }

    /// The newest fencing token that was seen.
    #[must_use]
    pub fn newest(&self) -> &wire::FencingToken {
        &self.newest
    }

    /// The epoch of this node's registration; 0: not registered yet.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.registration.epoch
    }

    /// The attempts on this node, for the leader to compare.
    #[must_use]
    pub fn inventory(&self) -> Vec<wire::AttemptHere> {
        self.attempts.values().map(attempt_here).collect()
    }

    /// Attempts that have ended, and whose reports are acknowledged: the leader may order to forget them.
    #[must_use]
    pub fn forgettable(&self) -> Vec<wire::AttemptHere> {
        let over = self.attempts.values().filter(|row| row.phase() >= Phase::Released);
        over.filter(|row| row.reports.iter().all(|report| report.acked))
            .take(FORGETTABLE_MAX)
            .map(attempt_here)
            .collect()
    }

    /// All known attempts, oldest job first.
    pub fn attempts(&self) -> impl Iterator<Item = &AttemptRow> {
        self.attempts.values()
    }

    /// One attempt.
    #[must_use]
    pub fn attempt(&self, key: AttemptKey) -> Option<&AttemptRow> {
        self.attempts.get(&key)
    }

    /// The records that restore this state: the compacted journal.
    #[must_use]
    pub fn snapshot(&self) -> Vec<Record> {
        let mut bodies = vec![record::Body::Boot(self.boot_id.clone())];
        if self.newest != wire::FencingToken::default() {
            bodies.push(record::Body::FencingToken(self.newest.clone()));
        }
        if self.registration != RegistrationRow::default() {
            bodies.push(record::Body::Registration(self.registration));
        }
        bodies.extend(self.witnesses().map(record::Body::Witnesses));
        bodies.extend(self.forgotten.values().copied().map(record::Body::Forgotten));
        bodies.extend(self.attempts.values().map(|row| record::Body::Attempt(Box::new(row.clone()))));
        bodies.into_iter().map(|body| self.record_of(body)).collect()
    }

    pub(super) fn put(&mut self, record: Record) {
        self.next_seq = self.next_seq.max(record.next_seq);
        match record.body {
            None => {}
            Some(record::Body::FencingToken(fencing_token)) => self.newest = fencing_token,
            Some(record::Body::Registration(registration)) => self.registration = registration,
            Some(record::Body::Attempt(row)) => {
                self.attempts.insert(row.key(), *row);
            }
            Some(record::Body::Forgotten(row)) => self.forget_row(row),
            Some(record::Body::Witnesses(set)) => self.witnessing.set = set,
            Some(record::Body::Boot(boot_id)) => self.boot_id = boot_id,
        }
        self.newest.log_index = record.log_index;
    }

    pub(super) fn forget_row(&mut self, row: ForgottenRow) {
        let key = AttemptKey { sluid: row.sluid, attempt: row.attempt };
        self.attempts.remove(&key);
        self.launches.remove(&key);
        let highest = self.forgotten.entry(row.sluid).or_insert(row);
        highest.attempt = row.attempt.max(highest.attempt);
        while self.forgotten.len() > FORGOTTEN_MAX {
            self.forgotten.pop_first();
        }
    }

    pub(super) fn journal(&self, body: record::Body) -> Action {
        Action::Journal(Box::new(self.record_of(body)))
    }

    fn record_of(&self, body: record::Body) -> Record {
        Record { next_seq: self.next_seq, body: Some(body), log_index: self.newest.log_index }
    }

    /// The action that writes a changed attempt to the journal.
    pub(super) fn journal_attempt(&self, key: AttemptKey) -> Action {
        let row = self.attempts.get(&key).expect("the caller has just changed this row").clone();
        self.journal(record::Body::Attempt(Box::new(row)))
    }
}

pub(super) fn step_key(attempt: AttemptKey, step: u32) -> StepKey {
    StepKey { attempt, step }
}

/// `u32::MAX`: the step has no limit of its own.
pub(super) fn step_limit(spec: Option<&StepSpec>) -> u32 {
    spec.and_then(|spec| spec.time_limit_s).unwrap_or(u32::MAX)
}

fn attempt_here(row: &AttemptRow) -> wire::AttemptHere {
    let steps: Vec<u32> = row.steps.iter().filter(|step| step.exit.is_none()).map(|step| step.step).collect();
    let phase = match row.phase() {
        Phase::Prologue | Phase::Refused => NodePhase::Placed,
        Phase::Prepared if steps.is_empty() => NodePhase::Prepared,
        Phase::Prepared => NodePhase::Running,
        Phase::Ending | Phase::Emptying | Phase::Epilogue => NodePhase::Completing,
        Phase::Released => NodePhase::Released,
    };
    wire::AttemptHere {
        sluid: row.sluid,
        attempt: row.attempt,
        phase: phase as i32,
        tombstone: row.phase() == Phase::Refused,
    }
}
