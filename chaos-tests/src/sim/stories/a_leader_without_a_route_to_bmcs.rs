//! A node with work is lost, and the leader cannot reach its devices. Another controller fences it.

use super::{BmcLink, Devices, Manner, Moment, PLAIN, Step, Story, WORKING, What, fault};
use crate::sim::states::{FOLLOWERS_CALLED, STRIKES_ON_WORK};

pub(super) const CUT: Story = Story {
    name: "no-route-to-bmcs",
    seed: 2,
    devices: WORKING,
    leaders_bmc_links: BmcLink::Cut,
    faults: &[fault(1_500, 18_000, What::CutNode(0))],
    lasting: true,
    must_reach: &[FOLLOWERS_CALLED, STRIKES_ON_WORK, "fences confirmed"],
    ..PLAIN
};

/// The leader switches the node off, and cannot learn that.
pub(super) const ONE_WAY: Story = Story {
    name: "no-route-from-bmcs",
    leaders_bmc_links: BmcLink::OneWay,
    must_reach: &[FOLLOWERS_CALLED, STRIKES_ON_WORK],
    ..CUT
};

/// While the follower's slow device works, the leader dies and the node is repaired. It must have no work when the device strikes.
pub(super) const LEADER_DIES: Story = Story {
    name: "leader-dies-as-a-follower-calls",
    devices: Some(Devices { manner: Manner::Slow(3_500), max_fences: 3, wait_s: 1 }),
    then: Some((
        Moment::Fence(Step::Called),
        &[fault(0, 0, What::Rejoin(0)), fault(0, 700, What::CrashLeader), fault(0, 300, What::RebootNode(0))],
    )),
    must_reach: &[FOLLOWERS_CALLED, "story moments reached", "leader crashes", "strikes without an open fence"],
    ..CUT
};
