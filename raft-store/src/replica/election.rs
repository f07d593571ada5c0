//! Raft's timer: the heartbeats of a leader, and the elections of the others ([`super::ballot`] has the rules).
//!
//! openraft's own timers are off, because their time-outs are fixed at the start (docs/internals/log.md#elections).

use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use super::ballot::{Ballot, Moment};
use super::canvass::{Electorate, canvass};
use super::peer_status::request_status;
use super::{Inner, Replica};
use crate::status::Role;

/// After so many election time-outs without a leader, the others have elected one if they can.
const CUT_OFF_TIME_OUTS: u32 = 3;

/// Runs for as long as the replica does.
pub(super) async fn keep_time(replica: Arc<Inner>) {
    if !Electorate::of(&replica).is_only(replica.identity.replica) {
        // A leader may exist already.
        replica.ballot().rest_until(Instant::now() + replica.patience.time_out());
    }
    let mut leadership = replica.leadership.clone();
    loop {
        let leads = leadership.borrow_and_update().role == Role::Leader;
        let changed = async { leadership.wait_for(|now| (now.role == Role::Leader) != leads).await.is_ok() };
        let work = async { if leads { lead(&replica).await } else { follow(&replica).await } };
        tokio::select! {
            biased;
            goes_on = changed => if !goes_on { return },
            () = work => return,
        }
    }
}

/// Sends heartbeats until Raft ends.
async fn lead(replica: &Inner) {
    replica.ballot().on_led(Instant::now());
    *replica.last_heartbeat() = None;
    loop {
        let now = Instant::now();
        if let Some(ago) = replica.quorum_acked_ago() {
            replica.ballot().on_led(now - ago);
        }
        let is_led = replica.ballot().is_led(now, replica.patience.time_out());
        replica.is_deserted.store(!is_led, Ordering::Relaxed);
        // A ReadIndex sends heartbeats too.
        let last = *replica.last_heartbeat();
        match last.map(|last| last + replica.heartbeat()).filter(|due| now < *due) {
            Some(due) => sleep_until(due).await,
            None if replica.raft.trigger().heartbeat().await.is_err() => return,
            None => *replica.last_heartbeat() = Some(now),
        }
    }
}

/// Starts an election whenever one is due and can be won, until Raft ends.
async fn follow(replica: &Inner) {
    replica.is_deserted.store(false, Ordering::Relaxed);
    loop {
        until_due(replica).await;
        if canvass(replica).await {
            let moment = replica.moment();
            replica.ballot().on_stood(moment);
            if replica.raft.trigger().elect(false).await.is_err() {
                return;
            }
        }
    }
}

async fn until_due(replica: &Inner) {
    let mut has_overslept = false;
    while let Some(until) = replica.wait() {
        tokio::select! {
            biased;
            () = replica.leader_closed.notified() => check_leader(replica).await,
            () = sleep_until(until) => {
                // If this process or its host stood still, the silence says nothing. That is an excuse only once.
                has_overslept = !has_overslept && until.elapsed() > replica.heartbeat();
                if has_overslept {
                    replica.ballot().rest_until(Instant::now() + replica.patience.time_out());
                }
            }
        }
    }
}

/// A leader also closes a connection to replace it. So it counts as gone only if it does not answer.
async fn check_leader(replica: &Inner) {
    let (closed, leader) = (Instant::now(), replica.leadership.borrow().leader.clone());
    if let Some(leader) = leader
        && request_status(replica, &leader).await.is_none()
    {
        replica.ballot().on_leader_gone(closed);
    }
}

impl Inner {
    pub(super) fn ballot(&self) -> MutexGuard<'_, Ballot> {
        self.ballot.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn last_heartbeat(&self) -> MutexGuard<'_, Option<Instant>> {
        self.last_heartbeat.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn moment(&self) -> Moment {
        Moment { now: Instant::now(), time_out: self.patience.time_out(), voting: self.log.voting() }
    }

    pub(super) fn heartbeat(&self) -> Duration {
        Duration::from_millis(self.timers.heartbeat_ms)
    }

    /// Until when this replica must not stand. `None`: it may.
    pub(super) fn wait(&self) -> Option<Instant> {
        let moment = self.moment();
        if !Electorate::may_stand(self) {
            return Some(moment.now + moment.time_out);
        }
        self.ballot().wait(moment)
    }

    /// The leader hands over. Its successor gets the time to finish a write and to store its vote.
    pub(super) fn on_transfer(&self) {
        self.ballot().rest_until(Instant::now() + self.patience.time_out() + self.slowest_write() * 3);
    }

    /// An append of a leader with a quorum has arrived. A pause beyond the time-out was an outage, and is no measure of
    /// delays.
    pub(super) fn on_append(&self) {
        let pause = self.ballot().on_led(Instant::now());
        if let Some(pause) = pause.filter(|pause| *pause < Duration::from_millis(self.timers.election_ms)) {
            self.patience.note_delay(pause.saturating_sub(self.heartbeat()));
        }
    }
}

impl Replica {
    /// The connection on which `from` sent its appends has ended. If the leader's process is gone, an election starts at
    /// once.
    pub fn on_connection_closed(&self, from: u64) {
        if self.leader().is_some_and(|leader| leader.replica == from) {
            self.inner.leader_closed.notify_one();
        }
    }

    /// Returns when this replica has had no sign of a leader with a quorum for longer than an election takes. It always
    /// listens for one heartbeat, because this process may have stood still.
    pub async fn until_cut_off(&self) {
        let began = Instant::now();
        let mut due = began + self.inner.heartbeat();
        while Instant::now() < due {
            sleep_until(due).await;
            let has_overslept = due.elapsed() > self.inner.heartbeat();
            let led = self.inner.ballot().last_led().unwrap_or(began);
            due = match has_overslept {
                true => Instant::now() + self.inner.heartbeat(),
                false => led + self.inner.patience.time_out() * CUT_OFF_TIME_OUTS,
            };
        }
    }

    /// Whether the leader is another replica whose heartbeats are overdue. It stays the known leader until an election.
    pub fn is_leader_late(&self) -> bool {
        let within = self.inner.patience.time_out().saturating_sub(self.inner.heartbeat() * 3 / 2);
        self.inner.leadership.borrow().role != Role::Leader && !self.inner.ballot().is_led(Instant::now(), within)
    }
}
