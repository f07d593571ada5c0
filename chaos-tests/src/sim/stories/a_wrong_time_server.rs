//! The clocks of all controllers are a day ahead for five seconds, and the leader dies meanwhile. No time limit or
//! request may expire.

use super::{PLAIN, Story, What, fault};

const DAY_MS: i64 = 24 * 3_600 * 1_000;

pub(super) const STORY: Story = Story {
    name: "a-wrong-time-server",
    seed: 2_501,
    faults: &[fault(1_500, 5_000, What::AllClocksJump(DAY_MS)), fault(3_000, 5_000, What::CrashLeader)],
    must_reach: &["jumps of all clocks", "leader crashes"],
    ..PLAIN
};
