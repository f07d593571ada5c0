//! Witnesses: nodes that have no leader extend each other's leases (`ProofOfDeath=witness`,
//! docs/internals/failures.md#witnesses).
//!
//! ```text
//! no renewal for a quarter of the lease ─► ask at t ─► a majority has no leader either ─► lease until t + LeaseSec
//!                                                      they have one, or do not answer ─► the lease runs out
//! ```
//!
//! Witnesses only extend a lease that is still running. Each tells the leader for how long it has vouched for no node.
//! So the leader can find a time, longer than the lease, during which no majority extended it.

use std::collections::BTreeSet;

use muster_proto::durable::WitnessSet;
use muster_proto::wire;

use super::row::record;
use super::{Action, Agent};

/// After this part of a lease without a renewal, a node asks its witnesses, and vouches for others.
const UNLED_PART: u64 = 4;
/// A node asks again after this part of its lease. Heartbeats are at least as frequent.
const ASK_AGAIN_PART: u64 = 8;

/// Both roles of a node: it asks its own witnesses, and is a witness of others.
#[derive(Debug, Clone, PartialEq, Default)]
pub(super) struct Witnessing {
    /// In the journal. Version 0: the node has never had witnesses.
    pub(super) set: WitnessSet,
    /// When this node last vouched for another.
    pub(super) vouched_ms: u64,
    /// The leader has asked for a new registration.
    is_outdated: bool,
    /// When the witnesses were last asked.
    asked_ms: Option<u64>,
    /// Those that have vouched since.
    vouchers: BTreeSet<u32>,
    /// When a leader with a quorum last answered.
    led_ms: Option<u64>,
    /// When the node last opened a session, or asked for a new one.
    session_ms: u64,
}

impl Witnessing {
    pub(super) fn on_leader_answer(&mut self, ack: &wire::HeartbeatAck, now: u64) {
        self.is_outdated = ack.witnesses_outdated;
        if ack.renews {
            self.led_ms = Some(now);
        }
    }

    pub(super) fn on_new_session(&mut self, now: u64) {
        (self.is_outdated, self.session_ms) = (false, now);
    }
}

impl Agent {
    /// The set that this node asks, to report on registration.
    #[must_use]
    pub fn witnesses(&self) -> Option<WitnessSet> {
        (self.witnessing.set.version != 0).then(|| self.witnessing.set.clone())
    }

    /// Whether this node vouches for another one, which keeps a lease of `lease_ms`. It does if it has no leader.
    pub fn vouch(&mut self, lease_ms: u64, now: u64) -> bool {
        let has_leader = self.witnessing.led_ms.is_some_and(|at| now.saturating_sub(at) < lease_ms / UNLED_PART);
        if !has_leader {
            self.witnessing.vouched_ms = now;
        }
        !has_leader
    }

    /// For how long this node has vouched for no other, to report in heartbeats.
    #[must_use]
    pub fn unvouched_ms(&self, now: u64) -> u64 {
        now.saturating_sub(self.witnessing.vouched_ms)
    }

    pub(super) fn witnesses_registered(&mut self, set: WitnessSet, now: u64, out: &mut Vec<Action>) {
        self.witnessing.on_new_session(now);
        if set != self.witnessing.set {
            // Answers of the old set must not count for the new one.
            self.witnessing.asked_ms = None;
            self.witnessing.set = set.clone();
            out.push(self.journal(record::Body::Witnesses(set)));
        }
    }

    /// Whether the node has to register again. Witnesses can keep it alive in a session with a leader that has lost its
    /// quorum, so it leaves such a session after half of a lease.
    pub(super) fn needs_session(&self, now: u64) -> bool {
        let Witnessing { is_outdated, led_ms, session_ms, .. } = self.witnessing;
        let since_ms = led_ms.unwrap_or(0).max(session_ms);
        is_outdated || (self.ask_witnesses_at_ms().is_some() && now >= since_ms + self.kept_ms() / 2)
    }

    /// When to ask next. `None`: the node has no witnesses, or no lease that they could extend.
    pub(super) fn ask_witnesses_at_ms(&self) -> Option<u64> {
        let until_ms = self.lease_deadline_ms().filter(|_| !self.witnessing.set.witnesses.is_empty())?;
        let lease_ms = self.kept_ms();
        let again_ms = self.witnessing.asked_ms.map_or(0, |at| at + (lease_ms / ASK_AGAIN_PART).max(1));
        Some(until_ms.saturating_sub(lease_ms - lease_ms / UNLED_PART).max(again_ms))
    }

    pub(super) fn ask_witnesses_if_due(&mut self, now: u64, out: &mut Vec<Action>) {
        if self.ask_witnesses_at_ms().is_none_or(|at| now < at) {
            return;
        }
        self.witnessing.asked_ms = Some(now);
        self.witnessing.vouchers.clear();
        let (lease_ms, witnesses) = (self.kept_ms(), self.witnessing.set.witnesses.clone());
        out.push(Action::AskWitnesses { asked_ms: now, lease_ms, within_ms: lease_ms / ASK_AGAIN_PART, witnesses });
    }

    pub(super) fn on_vouched(&mut self, asked_ms: u64, witness: u32, now: u64, out: &mut Vec<Action>) {
        let is_running = self.lease_deadline_ms().is_some();
        let Witnessing { set, vouchers, asked_ms: newest_ms, .. } = &mut self.witnessing;
        if !is_running || *newest_ms != Some(asked_ms) || set.witnesses.iter().all(|it| it.node != witness) {
            return;
        }
        vouchers.insert(witness);
        if vouchers.len() > set.witnesses.len() / 2 {
            self.renew_lease(asked_ms.saturating_add(self.kept_ms()), now, out);
        }
    }
}
