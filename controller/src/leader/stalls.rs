//! What the rules for hung jobs and for idle GPUs have in common: which time counts, and the wait after a shared stall.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_model::cluster::{Cluster, Stall, Stalls};
use muster_proto::durable::{Attempt, Restraint, Suspicion};
use tokio::time::Instant;

use super::liveness::since_pause;
use super::term::Term;

/// When a shared service returns, its jobs go on one after the other. The last ones get so long, or their time-out.
const STRAGGLER_WAIT_MS_MAX: u64 = 5 * 60 * 1_000;

/// The memory of one rule during one leadership. A new leader needs none, because it measures a whole time-out again.
pub(super) struct StallJudge {
    leading_since: Instant,
    /// By SLUID: when the job was last seen to stall together with many others.
    among_many_at: BTreeMap<u64, Instant>,
}

impl StallJudge {
    pub(super) fn new() -> Self {
        Self { leading_since: Instant::now(), among_many_at: BTreeMap::new() }
    }

    /// The time in which the job had no reason to wait for the cluster: this leader has led, and no pause has ended.
    pub(super) fn counted_time(&self, cluster: &Cluster, now_ms: u64) -> Stall {
        Stall::since(since_pause(cluster, now_ms).min(self.leading_since.elapsed()).as_millis() as u64)
    }

    /// Adds the number of like stalls to `suspicion`, and remembers if they are many. Call it before the job is overdue too:
    /// the service may return just then, and its last jobs would seem to have stalled alone.
    pub(super) fn compare(
        &mut self,
        term: &Term,
        suspicion: Suspicion,
        stall: Stall,
        stalls: &Stalls,
        timeout_ms: u64,
    ) -> Suspicion {
        if stall.length_ms() < timeout_ms / 2 {
            return suspicion;
        }
        let suspicion = suspicion.among(stalls.count_alike(stall, timeout_ms));
        let now_ms = term.member.now_ms();
        let decision = term.member.local.read(|cluster| cluster.decide(suspicion, now_ms));
        if decision.restraint() == Restraint::ManyAlike {
            self.among_many_at.insert(decision.suspicion.sluid, Instant::now());
        }
        decision.suspicion
    }

    /// Whether the job may be ended for this stall. `suspicion` is the result of [`Self::compare`].
    pub(super) async fn permits(&self, term: &Term, suspicion: Suspicion, stall: Stall, timeout_ms: u64) -> bool {
        let sluid = suspicion.sluid;
        let decision = term.decide(Suspicion { lasted_ms: stall.from_ago_ms, ..suspicion }).await;
        let has_waited =
            |at: &Instant| stall.and(Stall::since(ms_since(*at))).length_ms() >= timeout_ms.min(STRAGGLER_WAIT_MS_MAX);
        decision.acts() && self.among_many_at.get(&sluid).is_none_or(has_waited)
    }

    pub(super) fn forget_old_waits(&mut self) {
        self.among_many_at.retain(|_, at| at.elapsed() < 2 * Duration::from_millis(STRAGGLER_WAIT_MS_MAX));
    }
}

/// The time since the attempt began to run, or since its last suspension.
pub(super) fn running_time(attempt: &Attempt, now_ms: u64) -> Stall {
    Stall::since(now_ms.saturating_sub(attempt.start_ms.max(attempt.resumed_ms)))
}

fn ms_since(at: Instant) -> u64 {
    u64::try_from(at.elapsed().as_millis()).unwrap_or(u64::MAX)
}
