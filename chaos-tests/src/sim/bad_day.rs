//! Faults that do not heal while clients work, and with which a majority must still serve them (P9).

use super::chance::Dice;
use super::faults::{Fault, What};
use super::site::Shape;

/// The brief faults are over by then, ms.
const BRIEF_UNTIL_MS: u64 = 4_000;
const DAY_MS: u64 = 24 * 3_600 * 1_000;
/// Disk syncs, and round trips, that a failover may take.
const SYNCS_OF_FAILOVER: u64 = 10;

/// The first of the `brief` faults, and then the lasting ones.
pub(super) fn after(mut brief: Vec<Fault>, seed: u64, shape: &Shape) -> Vec<Fault> {
    brief.retain(|fault| fault.at_ms + fault.for_ms < BRIEF_UNTIL_MS);
    let mut dice = Dice::new(seed, "bad day");
    let jump_ms = dice.between(0, 2 * DAY_MS).cast_signed() - DAY_MS.cast_signed();
    let mut lasting = vec![
        What::AllDisksSlow(dice.between(20, 300)),
        What::Distance(dice.between(10, 50)),
        What::AllClocksJump(jump_ms),
    ];
    lasting.retain(|_| !dice.once_in(3));
    if dice.once_in(2) {
        // With leases, the first node has a long job.
        lasting.push(What::HangNoded(if shape.leases { 0 } else { dice.index(shape.nodes) }));
    }
    if shape.replicas >= 3 {
        lasting.push(if dice.once_in(2) { What::SilentLeader } else { What::CrashLeader });
    }
    // A controller that has just started cannot know that its clock has jumped.
    let mut at_ms = BRIEF_UNTIL_MS + 1_000;
    if dice.once_in(3) {
        brief.push(Fault { at_ms: BRIEF_UNTIL_MS, for_ms: 100, what: What::MoveControllers });
        at_ms += 2_000;
    }
    for what in lasting {
        at_ms += dice.between(100, 1_000);
        brief.push(Fault { at_ms, for_ms: shape.safety_ms, what });
    }
    brief
}

impl What {
    /// For a fault with which the controllers must work: the time that it adds to the limits of P9, ms.
    pub(super) fn allowance_ms(self) -> Option<u64> {
        match self {
            What::AllDisksSlow(sync_ms) => Some(SYNCS_OF_FAILOVER * sync_ms),
            What::Distance(one_way_ms) => Some(SYNCS_OF_FAILOVER * 2 * one_way_ms),
            What::AllClocksJump(_) | What::SilentLeader => Some(0),
            _ => None,
        }
    }
}
