//! Nodes that have no leader extend each other's leases, and the leader waits for them
//! (docs/internals/failures.md#witnesses).

use super::{PLAIN, Story, What, fault};
use crate::sim::states::{FROZEN, LEASES_OVER, PROVEN_BY_TIME};

/// All controllers are down for three leases, and two node daemons restart meanwhile. No work ends.
pub(super) const OUTAGE: Story = Story {
    name: "witnesses-outlast-the-controllers",
    seed: 6,
    faults: &[
        fault(3_000, 9_000, What::CrashAll),
        fault(6_000, 300, What::KillNoded(0)),
        fault(9_000, 300, What::KillNoded(1)),
    ],
    must_reach: &["power cuts of all controllers", "noded kills", "elections won"],
    must_not_reach: &[FROZEN, LEASES_OVER, PROVEN_BY_TIME],
    ..WITNESSED
};

/// A node is cut off from the controllers with three of its witnesses, so its work continues and must not be repeated.
/// Then one of them returns, and the lease ends.
pub(super) const SPLIT: Story = Story {
    name: "witnesses-cut-off-with-their-node",
    seed: 9,
    faults: &[
        fault(2_000, 22_000, What::CutNode(0)),
        fault(2_000, 4_500, What::CutNode(1)),
        fault(2_000, 22_000, What::CutNode(2)),
        fault(2_000, 22_000, What::CutNode(3)),
    ],
    must_reach: &["nodes cut off", "nodes lost", FROZEN, LEASES_OVER, PROVEN_BY_TIME],
    ..WITNESSED
};

const WITNESSED: Story = Story { witnesses: true, lasting: true, ..PLAIN };
