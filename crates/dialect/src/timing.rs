//! The times of heartbeats, leases and the watchdog that depend on each other (docs/internals/protocols.md).
//!
//! Nodes and controllers each keep one side of these relations, so both take the values from here. A relation between
//! constants is asserted at compile time. The tests check those that depend on `SlurmdTimeout` and `LeaseSec`.
//!
//! ```text
//! lease ends
//!   ├─ SUPERVISOR_FIRST_MS   the guard kills a step that cannot be frozen
//!   ├─ FREEZE_WITHIN_MS      the guard kills a step that is not frozen yet
//!   ├─ LEASE_MARGIN_MS       a kill from now on is late
//!   ├─ watchdog_grace_ms     the watchdog has reset the machine
//!   └─ proof_wait_ms         the leader may start the job elsewhere (counted from the beginning of the lease)
//! ```
//!
//! Apply uses [`proof_wait_ms`] and, through the parser, [`lease_min_s`] and [`WATCHED_LEASE_S_MIN`]. Another value for
//! one of them needs a feature level. Nodes and controllers of different releases must keep the relations too.

/// Longest time between two heartbeats of a node, ms. It applies unless `SlurmdTimeout` or `LeaseSec` is short.
pub const HEARTBEAT_MS_MAX: u32 = 5_000;
/// A node sends at least this many heartbeats during `SlurmdTimeout`.
const BEATS_OF_TIMEOUT: u32 = 6;
/// A node sends at least this many heartbeats during a lease.
const BEATS_OF_LEASE: u32 = 8;
/// The shortest `LeaseSec`, in intervals of [`heartbeat_ms`]: one heartbeat may be lost, and its session may have to
/// find another leader.
pub const LEASE_HEARTBEATS_MIN: u32 = 4;
/// The leader regards a node as silent when it has missed this many heartbeats. A node that changes its route to the
/// leader is back by then.
pub const MISSED_BEATS: u32 = 3;
/// A node closes its session after this many heartbeat intervals without a message.
pub const SILENT_BEATS_MAX: u32 = 4;
/// A silent node is marked as not responding after `SlurmdTimeout` divided by this number.
pub const SUSPECT_PART: u32 = 3;

/// After the end of the lease, the supervisor has this time to end the step itself and to write its notice, ms.
pub const SUPERVISOR_FIRST_MS: u64 = 500;
/// A step that is not frozen this long after the end of its lease is killed, ms.
pub const FREEZE_WITHIN_MS: u64 = 1_200;
/// The time after the end of a lease for late supervisors, and for SIGKILL to take effect, ms.
pub const LEASE_MARGIN_MS: u64 = 2_000;
/// The leader also waits for the lease divided by this number: clocks may run at different speeds, and larger nodes
/// have longer leases.
const LEADER_MARGIN_PART: u64 = 10;

/// Shortest `LeaseSec` with a watchdog, whose time-out is a part of it, seconds.
pub const WATCHED_LEASE_S_MIN: u32 = 60;
/// The time between two writes to the watchdog, ms.
pub const WATCHDOG_FEED_MS: u64 = 500;
/// The watchdog's time-out is the lease divided by this number.
const WATCHDOG_TIMEOUT_PART: u32 = 10;
/// The watchdog may reset the machine later than [`LEASE_MARGIN_MS`] by the lease divided by this number.
const WATCHDOG_MARGIN_PART: u64 = 20;

const _: () = assert!(
    BEATS_OF_TIMEOUT >= 2 * SUSPECT_PART,
    "a node must send two heartbeats in the time after which it is marked as not responding"
);
const _: () = assert!(
    SILENT_BEATS_MAX < BEATS_OF_TIMEOUT,
    "a node must give up a hanging session while it can still open another before SlurmdTimeout"
);
const _: () = assert!(
    2 * SILENT_BEATS_MAX <= BEATS_OF_LEASE,
    "a hanging session may cost at most half of a lease, so that the next session can renew it"
);
const _: () = assert!(
    MISSED_BEATS < BEATS_OF_TIMEOUT,
    "the leader must regard a node as silent before SlurmdTimeout, or no job could restart sooner"
);
const _: () = assert!(
    SUPERVISOR_FIRST_MS <= FREEZE_WITHIN_MS,
    "the guard must not wait for the supervisor again when the time for freezing is over"
);
const _: () = assert!(
    FREEZE_WITHIN_MS < LEASE_MARGIN_MS,
    "a step must be frozen or killed before the leader may start its job elsewhere"
);
const _: () = assert!(
    WATCHDOG_MARGIN_PART >= 2 * LEADER_MARGIN_PART,
    "the watchdog may use only half of the leader's margin, because the rest allows for the speed of clocks"
);

/// The longest time between two heartbeats that `SlurmdTimeout` allows, ms.
pub fn heartbeat_ms(slurmd_timeout_s: u32) -> u32 {
    match slurmd_timeout_s {
        0 => HEARTBEAT_MS_MAX,
        seconds => HEARTBEAT_MS_MAX.min(seconds.saturating_mul(1_000) / BEATS_OF_TIMEOUT),
    }
}

/// The longest time between two heartbeats that `SlurmdTimeout` and `LeaseSec` allow, ms. `lease_s` is 0 without leases.
pub fn leased_heartbeat_ms(slurmd_timeout_s: u32, lease_s: u32) -> u32 {
    let of_timeout = heartbeat_ms(slurmd_timeout_s);
    match lease_s {
        0 => of_timeout,
        seconds => of_timeout.min(seconds.saturating_mul(1_000) / BEATS_OF_LEASE),
    }
}

/// The shortest `LeaseSec` that the configuration accepts.
pub fn lease_min_s(slurmd_timeout_s: u32) -> u32 {
    (heartbeat_ms(slurmd_timeout_s) * LEASE_HEARTBEATS_MIN).div_ceil(1_000)
}

/// How long a node with this lease must have been silent before the leader takes its work as ended, ms.
pub fn proof_wait_ms(lease_ms: u64) -> u64 {
    lease_ms.saturating_add(LEASE_MARGIN_MS).saturating_add(lease_ms / LEADER_MARGIN_PART)
}

/// The time-out that a node asks of its watchdog, seconds.
pub fn watchdog_timeout_s(lease_s: u32) -> u32 {
    lease_s / WATCHDOG_TIMEOUT_PART
}

/// The watchdog resets a machine with running steps at most this long after the end of its lease, ms.
pub fn watchdog_grace_ms(lease_s: u32) -> u64 {
    LEASE_MARGIN_MS + u64::from(lease_s) * 1_000 / WATCHDOG_MARGIN_PART
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The largest `SlurmdTimeout` that `slurm.conf` accepts.
    const TIMEOUT_S_MAX: u32 = u16::MAX as u32;
    /// The largest `LeaseSec` that `fence.conf` accepts.
    const LEASE_S_MAX: u32 = 7 * 24 * 3_600;
    /// From this `SlurmdTimeout` on, the heartbeat and the shortest lease are constant.
    const LONG_TIMEOUT_S: u32 = HEARTBEAT_MS_MAX * BEATS_OF_TIMEOUT / 1_000;

    #[test]
    fn with_any_slurmd_timeout_a_node_has_time_for_a_lost_heartbeat_and_for_another_session() {
        for timeout_s in 1..=TIMEOUT_S_MAX {
            let timeout_ms = timeout_s * 1_000;
            let beat_ms = heartbeat_ms(timeout_s);
            assert!(beat_ms > 0, "SlurmdTimeout={timeout_s}");
            assert!(2 * beat_ms <= timeout_ms / SUSPECT_PART, "SlurmdTimeout={timeout_s}");
            assert!((SILENT_BEATS_MAX + 1) * beat_ms < timeout_ms, "SlurmdTimeout={timeout_s}");
            assert!(timeout_s < LONG_TIMEOUT_S || beat_ms == HEARTBEAT_MS_MAX, "SlurmdTimeout={timeout_s}");
        }
    }

    #[test]
    fn with_any_lease_a_hanging_session_costs_at_most_half_of_it() {
        for timeout_s in 1..=LONG_TIMEOUT_S {
            for lease_s in lease_min_s(timeout_s)..=LEASE_S_MAX {
                let beat_ms = leased_heartbeat_ms(timeout_s, lease_s);
                let is_short_enough = SILENT_BEATS_MAX * beat_ms <= lease_s * 1_000 / 2;
                assert!(beat_ms > 0 && is_short_enough, "SlurmdTimeout={timeout_s} LeaseSec={lease_s}");
            }
        }
    }

    #[test]
    fn with_any_lease_steps_stop_before_the_proof_on_a_clock_that_is_a_tenth_slower() {
        for lease_s in 1..=LEASE_S_MAX {
            let lease_ms = u64::from(lease_s) * 1_000;
            let stopped_ms = (lease_ms + FREEZE_WITHIN_MS) * 11 / 10;
            assert!(stopped_ms < proof_wait_ms(lease_ms), "LeaseSec={lease_s}");
        }
    }

    #[test]
    fn with_any_lease_the_watchdog_resets_after_steps_had_time_to_stop_and_before_the_proof() {
        for lease_s in WATCHED_LEASE_S_MIN..=LEASE_S_MAX {
            let lease_ms = u64::from(lease_s) * 1_000;
            let grace_ms = watchdog_grace_ms(lease_s);
            // The last write may come one interval early, and the first after the freeze one interval late.
            assert!(FREEZE_WITHIN_MS + 2 * WATCHDOG_FEED_MS < grace_ms, "LeaseSec={lease_s}");
            assert!(lease_ms + grace_ms < proof_wait_ms(lease_ms), "LeaseSec={lease_s}");
        }
    }

    #[test]
    fn with_any_lease_the_watchdog_is_fed_while_half_of_the_lease_is_left() {
        for lease_s in WATCHED_LEASE_S_MIN..=LEASE_S_MAX {
            let timeout_ms = u64::from(watchdog_timeout_s(lease_s)) * 1_000;
            assert!(2 * WATCHDOG_FEED_MS < timeout_ms, "LeaseSec={lease_s}");
            assert!(timeout_ms <= u64::from(lease_s) * 1_000 / 2, "LeaseSec={lease_s}");
        }
    }
}
