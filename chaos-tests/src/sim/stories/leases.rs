//! Nodes keep leases. Each ends its own work before a leader considers it over, also after a change of the leader.

use super::{PLAIN, Story, WORKING, What, fault};
use crate::sim::states::{LEASES_OVER, PROVEN_BY_TIME};

/// A node with work is cut off permanently.
pub(super) const CUT_OFF: Story = Story {
    name: "lease-of-a-node-that-is-cut-off",
    seed: 6,
    faults: &[fault(1_500, 12_000, What::CutNode(0))],
    must_reach: &["nodes cut off", "nodes lost", LEASES_OVER, PROVEN_BY_TIME],
    ..LEASED
};

/// The same, and the leader dies when the node is lost: the next one waits from the time at which it became leader. On
/// another node that is cut off, noded is dead for a while: the supervisors end the work.
pub(super) const NEXT_LEADER: Story = Story {
    name: "lease-counted-by-the-next-leader",
    seed: 6,
    faults: &[
        fault(1_500, 12_000, What::CutNode(0)),
        fault(1_600, 11_800, What::CutNode(1)),
        fault(2_000, 9_000, What::KillNoded(1)),
        fault(4_200, 700, What::CrashLeader),
        fault(12_000, 300, What::CrashLeader),
    ],
    must_reach: &["noded kills", "leader crashes", "nodes lost", LEASES_OVER, PROVEN_BY_TIME],
    ..LEASED
};

/// The daemon of a node with work hangs: the supervisors end the work.
pub(super) const HUNG_DAEMON: Story = Story {
    name: "lease-of-a-node-whose-daemon-hangs",
    seed: 6,
    faults: &[fault(1_500, 12_000, What::HangNoded(0))],
    must_reach: &["hung node daemons", "nodes lost", PROVEN_BY_TIME],
    ..LEASED
};

/// The spools of nodes with work hang for longer than the lease, and leaders die in that time. No work ends.
pub(super) const HUNG_SPOOL: Story = Story {
    name: "lease-renewed-while-spools-hang",
    seed: 6,
    faults: &[
        fault(1_500, 12_000, What::HangSpool(0)),
        fault(2_500, 9_000, What::HangSpool(1)),
        fault(4_000, 400, What::CrashLeader),
        fault(8_000, 400, What::CrashLeader),
    ],
    must_reach: &["hung spools", "leader crashes"],
    must_not_reach: &[LEASES_OVER, PROVEN_BY_TIME, "nodes lost"],
    ..LEASED
};

/// Starts of steps wait for spools that hang, and the nodes are cut off until their jobs run elsewhere. The network heals
/// before the spools do. These steps must not get a renewed lease.
pub(super) const HUNG_SPOOL_CUT_OFF: Story = Story {
    name: "lease-ends-while-starts-wait-for-the-spool",
    seed: 6,
    faults: &[fault(100, 13_500, What::HangSpool(0)), fault(1_500, 10_500, What::CutNode(0))],
    must_reach: &["hung spools", "nodes lost", PROVEN_BY_TIME],
    ..LEASED
};

/// A leader without a quorum can reach a node that no other controller can reach. It must not renew the lease.
pub(super) const NO_QUORUM: Story = Story {
    name: "lease-under-a-leader-without-a-quorum",
    seed: 6,
    faults: &[fault(1_500, 12_000, What::IsolateLeaderWith(0))],
    must_reach: &["leaders isolated with a node", "elections won", LEASES_OVER, PROVEN_BY_TIME],
    ..LEASED
};

/// Leaders die one after the other, and no node is cut off. Every lease is renewed in time, and no work ends.
pub(super) const RENEWED: Story = Story {
    name: "leases-renewed-by-leader-after-leader",
    seed: 2_123,
    faults: &[
        fault(1_000, 400, What::CrashLeader),
        fault(3_500, 400, What::CrashLeader),
        fault(6_000, 400, What::IsolateLeader),
        fault(8_500, 400, What::CrashLeader),
        fault(11_000, 300, What::KillNoded(0)),
    ],
    must_reach: &["leader crashes", "elections won"],
    must_not_reach: &[LEASES_OVER, PROVEN_BY_TIME, "nodes lost"],
    ..LEASED
};

/// Working fence devices and leases. The first proof counts.
pub(super) const FENCED: Story = Story {
    name: "lease-and-fence",
    seed: 2_124,
    devices: WORKING,
    faults: &[fault(1_500, 12_000, What::CutNode(0)), fault(3_000, 3_600, What::CutNode(1))],
    must_reach: &["nodes cut off", "nodes lost", LEASES_OVER, "fences confirmed"],
    ..LEASED
};

const LEASED: Story = Story { leases: true, lasting: true, ..PLAIN };
