//! The node's lease: its work ends by itself if no leader has renewed the lease in time (`ProofOfDeath=lease` or
//! `witness`).
//!
//! ```text
//! heartbeat sent at t ─► leader receives it ─► quorum confirmed ─► answer renews ─► lease until t + LeaseSec
//!                                                                  no answer      ─► end: work is frozen or killed
//! ```
//!
//! The lease runs from the time at which the heartbeat was sent, by the boot-time clock, however late the answer
//! arrives: the leader cannot have heard the node earlier. A longer lease, or none, applies only when the
//! cluster has recorded it. A shorter one applies at once, and is reported then. So the cluster never waits for
//! less time than the node's lease lasts.
//!
//! A step that was launched without a lease, or with a longer one, has a supervisor that does not know the shorter one.
//! While such a step lives, the node reports that it keeps no lease, and time proves nothing about it.

use std::collections::VecDeque;

use muster_proto::durable::EndCause;
use muster_proto::wire;

use super::freeze::began_with_freezing;
use super::row::record;
use super::{Action, Agent, AttemptKey, AttemptRow, EndingRow, Phase};

/// Sent heartbeats whose send times are remembered. The answer to an older one does not renew the lease.
const BEATS_MAX: usize = 64;
/// Pause between two sessions that are opened because of the lease, ms.
const ASK_AGAIN_MS: u64 = 1_000;
/// A new session has this part of the lease to renew it, and at least `ASK_AGAIN_MS`. The leader may be merely slow, and
/// a thaw needs a commit. So the time doubles with each session that was too slow, up to a whole lease.
const FIRST_RENEWAL_PART: u64 = 10;
/// No lease: work never ends because of it.
pub const NO_END: u64 = u64::MAX;

/// The part that is not in the journal. The lease itself is in the journal's registration.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Lease {
    /// End of the lease by the boot-time clock, ms; 0: no leader has renewed it yet.
    until_ms: u64,
    /// Its end was carried out, or there was nothing to end.
    ended: bool,
    /// Heartbeats without an answer: number and send time.
    beats: VecDeque<(u64, u64)>,
    /// Lease that the configuration asks for, as a leader last said; `None`: the current one.
    wanted_ms: Option<u64>,
    /// Lease that the cluster has on record; `None`: no session since the start.
    recorded_ms: Option<u64>,
    /// When the node last asked for a new session.
    asked_ms: Option<u64>,
    /// When the last session began.
    registered_ms: u64,
    /// The last session has neither renewed the lease nor run out of time for that.
    awaits_first_renewal: bool,
    /// Sessions that have run out of time since a leader last renewed the lease.
    slow_sessions: u32,
}

impl Lease {
    pub(super) fn forget_heartbeats(&mut self) {
        self.beats.clear();
    }
}

impl AttemptRow {
    /// Whether the supervisor of each live step knows the node's current lease.
    #[must_use]
    pub fn obeys_lease(&self) -> bool {
        self.steps.iter().all(|step| step.leased || step.exit.is_some())
    }
}

impl Agent {
    /// The current lease, ms; 0: none.
    pub(super) fn kept_ms(&self) -> u64 {
        self.registration.lease_ms
    }

    /// The lease that a leader last asked for, or else the current one, ms.
    #[must_use]
    pub fn lease_wanted_ms(&self) -> u64 {
        self.lease.wanted_ms.unwrap_or(self.kept_ms())
    }

    /// The lease to report on registration: the requested one, or 0 while a step lives that does not obey it.
    #[must_use]
    pub fn lease_to_say_ms(&self) -> u64 {
        if self.attempts.values().all(AttemptRow::obeys_lease) { self.lease_wanted_ms() } else { 0 }
    }

    /// Whether the cluster may take the end of the lease as proof that this node's work has stopped.
    #[must_use]
    pub fn is_lease_relied_on(&self) -> bool {
        self.lease.recorded_ms != Some(0) || self.lease_to_say_ms() != 0
    }

    /// Whether this node has neither a lease nor work, and has not been told yet which lease to keep.
    #[must_use]
    pub fn takes_any_lease(&self) -> bool {
        self.accepts_leases() && self.kept_ms() == 0 && self.lease.wanted_ms.is_none() && self.attempts.is_empty()
    }

    /// Whether this node keeps the lease that a leader asks for. Without a freezer its end kills the jobs, and only the
    /// site may choose that. The cluster relies on no lease that a node has not reported, so it needs no notice.
    #[must_use]
    pub fn accepts_leases(&self) -> bool {
        self.options.has_freezer || self.options.names_proof
    }

    /// Whether a new step gets a supervisor that ends it with the lease.
    pub(super) fn is_leased(&self) -> bool {
        self.kept_ms() != 0
    }

    /// Whether new work may begin.
    pub(super) fn may_begin(&self, now: u64) -> bool {
        self.kept_ms() == 0 || now < self.lease.until_ms
    }

    /// Continues a lease after a restart. `until_ms` is its end as the previous daemon saved it; 0: not saved.
    pub fn resume_lease(&mut self, until_ms: u64, now: u64) -> Vec<Action> {
        let mut out = Vec::new();
        self.lease.until_ms = if until_ms == NO_END { 0 } else { until_ms };
        self.lease.ended = self.lease.until_ms == 0;
        self.end_lease_if_due(now, &mut out);
        // Without the end of the lease, it is not known whether the steps are frozen.
        let may_be_frozen =
            self.is_leased() && self.attempts.values().any(|row| began_with_freezing(row) && row.has_live_steps());
        if until_ms == 0 && may_be_frozen {
            self.frozen_since_ms = Some(now);
        }
        // A step may be launched before the next renewal, and its supervisor has to know the end.
        out.extend(self.lease_deadline_ms().map(|until_ms| Action::KeepLease { until_ms }));
        out
    }

    pub(super) fn on_beat(&mut self, seq: u64, now: u64) {
        if self.lease.beats.len() == BEATS_MAX {
            self.lease.beats.pop_front();
        }
        self.lease.beats.push_back((seq, now));
    }

    pub(super) fn on_heartbeat_acked(&mut self, ack: &wire::HeartbeatAck, now: u64, out: &mut Vec<Action>) {
        let Some(fencing_token) = &ack.fencing_token else { return };
        if let Err(why) = self.admit(fencing_token, now, out) {
            return out.push(Action::Refuse { why });
        }
        if self.lease.beats.iter().any(|(seq, _)| *seq == ack.seq) {
            self.end_standstill(&ack.confirmed, out);
        }
        self.want_lease(ack.lease_wanted_ms, out);
        self.witnessing.on_leader_answer(ack, now);
        if !ack.renews || self.kept_ms() == 0 {
            return;
        }
        let Some((_, left_ms)) = self.lease.beats.iter().find(|(seq, _)| *seq == ack.seq) else { return };
        let until_ms = left_ms.saturating_add(self.kept_ms());
        self.lease.awaits_first_renewal = false;
        self.lease.slow_sessions = 0;
        self.lease.beats.retain(|(seq, _)| *seq > ack.seq);
        if until_ms > self.lease.until_ms.max(now) {
            self.end_freeze(&ack.confirmed, now, out);
        }
        self.renew_lease(until_ms, now, out);
    }

    /// Never shortens the lease.
    pub(super) fn renew_lease(&mut self, until_ms: u64, now: u64, out: &mut Vec<Action>) {
        if until_ms > self.lease.until_ms.max(now) {
            self.lease.until_ms = until_ms;
            self.lease.ended = false;
            out.push(Action::KeepLease { until_ms });
            self.thaw_steps(until_ms, out);
        }
    }

    /// A leader registered this node, and said which lease is on record and which one the configuration asks for.
    pub(super) fn lease_registered(&mut self, recorded_ms: u64, wanted_ms: u64, now: u64, out: &mut Vec<Action>) {
        (self.lease.recorded_ms, self.lease.registered_ms) = (Some(recorded_ms), now);
        self.lease.awaits_first_renewal = true;
        self.want_lease(wanted_ms, out);
        let obeyed = self.lease_to_say_ms() == wanted_ms;
        if recorded_ms == wanted_ms && obeyed && self.kept_ms() != wanted_ms && self.frozen_since_ms.is_none() {
            self.keep_lease(wanted_ms, out);
        }
    }

    /// A frozen node keeps its lease as it is, because only a renewal thaws it.
    fn want_lease(&mut self, wanted_ms: u64, out: &mut Vec<Action>) {
        if self.frozen_since_ms.is_some() {
            return;
        }
        self.lease.wanted_ms = Some(wanted_ms);
        let is_shorter = wanted_ms != 0 && (self.kept_ms() == 0 || wanted_ms < self.kept_ms());
        if is_shorter {
            self.keep_lease(wanted_ms, out);
        }
    }

    fn keep_lease(&mut self, lease_ms: u64, out: &mut Vec<Action>) {
        let (before_ms, until_ms) = (self.kept_ms(), self.lease.until_ms);
        self.registration.lease_ms = lease_ms;
        out.push(self.journal(record::Body::Registration(self.registration)));
        if lease_ms == 0 || lease_ms < before_ms {
            self.unlease_steps(out);
        }
        let until_ms = match (before_ms, lease_ms) {
            (_, 0) => NO_END,
            // The first lease: work continues until the first renewal.
            (0, _) => return (self.lease.until_ms, self.lease.ended) = (0, true),
            _ if lease_ms < before_ms && until_ms != 0 => until_ms.saturating_sub(before_ms - lease_ms).max(1),
            _ => return,
        };
        self.lease.until_ms = if until_ms == NO_END { 0 } else { until_ms };
        self.lease.ended |= self.lease.until_ms == 0;
        out.push(Action::KeepLease { until_ms });
    }

    /// Supervisors know only the end that they were given, and look again at that time.
    fn unlease_steps(&mut self, out: &mut Vec<Action>) {
        let mut changed = Vec::new();
        for row in self.attempts.values_mut().filter(|row| row.steps.iter().any(|step| step.leased)) {
            row.steps.iter_mut().for_each(|step| step.leased = false);
            changed.push(row.key());
        }
        out.extend(changed.into_iter().map(|key| self.journal_attempt(key)));
    }

    /// When the lease ends, if there is work to end then.
    pub(super) fn lease_deadline_ms(&self) -> Option<u64> {
        (self.kept_ms() != 0 && !self.lease.ended).then_some(self.lease.until_ms)
    }

    pub(super) fn end_lease_if_due(&mut self, now: u64, out: &mut Vec<Action>) {
        if self.lease_deadline_ms().is_none_or(|until_ms| now < until_ms) {
            return;
        }
        self.lease.ended = true;
        self.freeze_or_end(self.lease.until_ms, now, out);
    }

    /// Sends SIGKILL to all work of this node.
    pub(super) fn end_all_at_once(&mut self, now: u64, out: &mut Vec<Action>) {
        self.launches.clear();
        for key in self.open_attempts() {
            self.end_at_once(key, now, out);
        }
    }

    pub(super) fn open_attempts(&self) -> Vec<AttemptKey> {
        self.attempts.values().filter(|row| row.phase() < Phase::Released).map(AttemptRow::key).collect()
    }

    /// Sends SIGKILL to everything that lives of an attempt. A running prolog is not interrupted.
    pub(super) fn end_at_once(&mut self, key: AttemptKey, now: u64, out: &mut Vec<Action>) {
        let Some(row) = self.attempts.get_mut(&key) else { return };
        let node_fail = EndCause::NodeFail as i32;
        let cause = row.ending.map_or(node_fail, |ending| ending.cause);
        row.ending = Some(EndingRow { cause, kill_wait_s: 0, at_once: true });
        match row.phase() {
            Phase::Prologue => out.push(self.journal_attempt(key)),
            Phase::Prepared | Phase::Ending => {
                row.steps.iter_mut().for_each(|step| step.kill_at_ms = 0);
                self.begin_end(key, now, out);
            }
            // No step is left, or it is being killed.
            Phase::Emptying | Phase::Epilogue | Phase::Released | Phase::Refused => {}
        }
    }

    /// Opens a new session if the cluster should have another lease on record. Also if half of the lease has passed
    /// without a renewal: the leader of this session may have lost its quorum, and another one may lead.
    pub(super) fn register_again_if_due(&mut self, now: u64, out: &mut Vec<Action>) {
        let Some(recorded_ms) = self.lease.recorded_ms else { return };
        let (kept_ms, until_ms) = (self.kept_ms(), self.lease.until_ms);
        let is_half_over = kept_ms != 0 && until_ms != 0 && now + kept_ms / 2 >= until_ms;
        let is_session_new = now < self.lease.registered_ms + self.first_renewal_within_ms();
        let is_overdue = is_half_over && !is_session_new;
        let waited = self.lease.asked_ms.is_none_or(|at| now >= at + ASK_AGAIN_MS);
        if waited && (recorded_ms != self.lease_to_say_ms() || is_overdue || self.needs_session(now)) {
            self.lease.asked_ms = Some(now);
            self.witnessing.on_new_session(now);
            if is_overdue && self.lease.awaits_first_renewal {
                self.lease.awaits_first_renewal = false;
                self.lease.slow_sessions = self.lease.slow_sessions.saturating_add(1);
            }
            out.push(Action::RegisterAgain);
        }
    }

    fn first_renewal_within_ms(&self) -> u64 {
        let first_ms = ASK_AGAIN_MS.max(self.kept_ms() / FIRST_RENEWAL_PART);
        let doubled_ms = first_ms.saturating_mul(2_u64.saturating_pow(self.lease.slow_sessions));
        doubled_ms.min(self.kept_ms()).max(first_ms)
    }
}
