//! Faults that hit many nodes together. Each run has all three kinds, in an order that its seed chooses.

use crate::sim::chance::Dice;
use crate::sim::faults::{Fault, What};
use crate::sim::site::Shape;

/// Nodes of the cluster, at least.
pub(crate) const NODES_MIN: usize = 12;
/// The time with outages, virtual ms.
pub(crate) const PERIOD_MS: u64 = 36_000;
/// The nodes of one outage fall silent within this time, as they seem to when their heartbeats are out of step.
const OUT_OF_STEP_MS: u64 = 250;
/// They return within this time.
const RETURN_SPREAD_MS: u64 = 1_000;
/// The calm between two outages, in which jobs restart and leases are renewed.
const CALM_MS: u64 = 5_000;

pub(in crate::sim) fn plan(seed: u64, shape: &Shape) -> Vec<Fault> {
    let mut dice = Dice::new(seed, "outages");
    let mut kinds = [rack, room, service];
    kinds.rotate_left(dice.index(3));
    let mut faults = Vec::new();
    let mut start_ms = dice.between(2_000, 3_000);
    for kind in kinds {
        let (length_ms, hits) = kind(&mut dice, shape);
        for what in hits {
            let at_ms = start_ms + dice.between(0, OUT_OF_STEP_MS);
            faults.push(Fault { at_ms, for_ms: length_ms + dice.between(0, RETURN_SPREAD_MS), what });
        }
        start_ms += length_ms + CALM_MS;
    }
    faults.sort_by_key(|fault| fault.at_ms);
    faults
}

/// The switch of four to seven nodes is away for about half of `SlurmdTimeout`. Their BMCs answer.
fn rack(dice: &mut Dice, shape: &Shape) -> (u64, Vec<What>) {
    let size = 4 + dice.index(4);
    let first = dice.index(shape.nodes - size);
    (dice.between(3_000, 3_800), (first..first + size).map(What::SilentNode).collect())
}

/// The majority of the controllers and half of the nodes have no power for longer than a lease.
fn room(dice: &mut Dice, shape: &Shape) -> (u64, Vec<What>) {
    let controllers = (0..=shape.replicas / 2).map(What::CrashController);
    let nodes = (shape.nodes / 2..shape.nodes).map(What::RebootNode);
    (dice.between(8_000, 10_000), controllers.chain(nodes).collect())
}

/// A file server hangs for longer than the `--hang-timeout` of the jobs.
fn service(dice: &mut Dice, shape: &Shape) -> (u64, Vec<What>) {
    (dice.between(4_000, 6_000), (0..shape.nodes).map(What::StallJobs).collect())
}
