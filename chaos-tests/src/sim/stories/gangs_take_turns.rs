//! Jobs take turns on the same cores while leaders and node daemons die. No two of them run at once, and all of them end.

use super::{PLAIN, Story, What, fault};

pub(super) const STORY: Story = Story {
    name: "gangs-take-turns",
    seed: 2_160,
    gangs: true,
    lasting: true,
    faults: &[
        fault(1_950, 300, What::KillNoded(0)),
        fault(3_050, 400, What::CrashLeader),
        fault(4_900, 900, What::KillNoded(1)),
        fault(6_020, 300, What::KillNoded(0)),
        fault(7_900, 900, What::CrashLeader),
    ],
    must_reach: &["noded kills", "leader crashes", "steps resumed"],
    ..PLAIN
};
