//! Jobs wait for watts, while leaders die, a node boots and all controllers lose power.

use super::{PLAIN, Story, accounts_under_faults};

pub(super) const STORY: Story = Story {
    name: "budgets-under-faults",
    seed: 2,
    budgets: true,
    faults: accounts_under_faults::STORY.faults,
    must_reach: &["leader crashes", "attempts of requeued jobs"],
    ..PLAIN
};
