//! The leader hears no node for longer than the time limits of the jobs, so `SlurmdTimeout` stands still. Afterwards each
//! job must have its true result, and must not be charged for the outage.

use super::{Devices, Manner, PLAIN, Story, What, fault};

/// No node is lost, and the jobs that complete meanwhile keep their results.
pub(super) const CUT_OFF: Story = Story {
    name: "all-nodes-are-silent",
    seed: 1,
    accounts: true,
    outlasts_limits: true,
    faults: &[
        fault(1_500, 25_000, What::CutNode(0)),
        fault(1_500, 25_000, What::CutNode(1)),
        fault(1_500, 25_000, What::CutNode(2)),
        fault(1_500, 25_000, What::CutNode(3)),
    ],
    must_reach: &["nodes cut off", "time limits passed"],
    must_not_reach: &["nodes lost"],
    ..PLAIN
};

/// The nodes boot one after the other, and their jobs run again.
pub(super) const WITHOUT_POWER: Story = Story {
    name: "all-nodes-lose-power",
    faults: &[
        fault(1_500, 23_000, What::RebootNode(0)),
        fault(1_500, 24_000, What::RebootNode(1)),
        fault(1_500, 25_000, What::RebootNode(2)),
        fault(1_500, 26_000, What::RebootNode(3)),
    ],
    must_reach: &["node reboots", "attempts of requeued jobs"],
    ..CUT_OFF
};

/// Two nodes have no power, and two are cut off. The next leader must wait for them as the first one did.
pub(super) const LEADER_DIES: Story = Story {
    name: "all-nodes-are-away-and-the-leader-dies",
    faults: &[
        fault(1_500, 24_000, What::RebootNode(0)),
        fault(1_500, 25_000, What::CutNode(1)),
        fault(1_500, 26_000, What::RebootNode(2)),
        fault(1_500, 25_000, What::CutNode(3)),
        fault(15_000, 2_000, What::CrashLeader),
    ],
    must_reach: &["leader crashes", "attempts of requeued jobs"],
    ..CUT_OFF
};

/// With a higher `MaxFences`, four silent nodes are not many. So the timeout runs, and the node with a job is fenced.
pub(super) const FEWER_THAN_MAX_FENCES: Story = Story {
    name: "all-nodes-are-fewer-than-max-fences",
    seed: 1,
    devices: Some(Devices { manner: Manner::Well, max_fences: 8, wait_s: 1 }),
    faults: &[
        fault(1_500, 12_000, What::CutNode(0)),
        fault(1_500, 12_000, What::CutNode(1)),
        fault(1_500, 12_000, What::CutNode(2)),
        fault(1_500, 12_000, What::CutNode(3)),
    ],
    lasting: true,
    must_reach: &["strikes that ended work"],
    ..PLAIN
};
