//! Random damage, beside the usual faults of a run.

use super::Harm;
use crate::sim::chance::Dice;
use crate::sim::faults::{Fault, What};
use crate::sim::links::Host;
use crate::sim::site::Shape;

/// The time within which a second controller is damaged, or the leader crashes: during the removal, the copy or the
/// promotion of the first one, ms.
const OVERLAP_MS: u64 = 1_500;

pub(in crate::sim) fn plan(seed: u64, shape: &Shape) -> Vec<Fault> {
    if !shape.repairs {
        return Vec::new();
    }
    let (mut dice, mut faults) = (Dice::new(seed, "repairs"), Vec::new());
    for _ in 0..dice.between(1, 4) {
        let at_ms = dice.between(500, shape.safety_ms - OVERLAP_MS);
        faults.push(damage(&mut dice, shape, at_ms));
        let at_ms = at_ms + dice.between(0, OVERLAP_MS);
        match dice.between(0, 3) {
            0 => faults.push(damage(&mut dice, shape, at_ms)),
            1 => faults.push(Fault { at_ms, for_ms: dice.between(50, 1_500), what: What::CrashLeader }),
            _ => {}
        }
    }
    faults
}

fn damage(dice: &mut Dice, shape: &Shape, at_ms: u64) -> Fault {
    let host = if dice.once_in(3) { Host::Leader } else { Host::Follower(dice.index(shape.replicas - 1)) };
    let harms = [Harm::State, Harm::State, Harm::History, Harm::Scripts, Harm::Unreadable, Harm::Revert, Harm::Revert];
    let harm = harms[dice.index(harms.len())];
    let for_ms = if harm == Harm::Revert { dice.between(100, 1_000) } else { dice.between(1_000, 6_000) };
    Fault { at_ms, for_ms, what: What::HarmStore(host, harm) }
}
