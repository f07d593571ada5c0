//! A node loses a feature between a plan and its entry, also while leaders die. No job starts there for that feature.

use super::super::states::{CHANGES_AFTER_PLANS, CHANGES_BEFORE_PLANS};
use super::{PLAIN, Story, What, fault};

pub(super) const STORY: Story = Story {
    name: "features-change-under-plans",
    seed: 1,
    images: true,
    faults: &[fault(3_050, 400, What::CrashLeader), fault(7_900, 900, What::CrashLeader)],
    must_reach: &["leader crashes", CHANGES_AFTER_PLANS, CHANGES_BEFORE_PLANS],
    ..PLAIN
};
