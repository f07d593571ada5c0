//! Jobs run into limits and preempt each other, while leaders die, a node boots and all controllers lose power.

use super::{PLAIN, Story, What, fault};
use crate::sim::states::{LIMITS_REACHED, PREEMPTED};

pub(super) const STORY: Story = Story {
    name: "accounts-under-faults",
    seed: 1,
    accounts: true,
    faults: &[
        fault(2_000, 400, What::CrashLeader),
        fault(4_000, 1_500, What::IsolateLeader),
        fault(6_000, 500, What::RebootNode(1)),
        fault(8_000, 600, What::CrashAll),
        fault(11_500, 400, What::CrashLeader),
    ],
    must_reach: &["leader crashes", "attempts of requeued jobs", LIMITS_REACHED, PREEMPTED],
    ..PLAIN
};
