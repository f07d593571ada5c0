//! Controllers replace their damaged stores, and hold still when a rule of P15 says so.

use super::{Fault, PLAIN, Story, What, fault};
use crate::sim::links::Host::{self, Follower, Leader};
use crate::sim::repairs::Harm;

const REPAIRED: &[&str] = &["stores set aside", "repairs completed"];
const KEPT: &[&str] = &["stores set aside"];

const fn harm(at_ms: u64, for_ms: u64, host: Host, harm: Harm) -> Fault {
    fault(at_ms, for_ms, What::HarmStore(host, harm))
}

/// The second one would not be a minority of three.
pub(super) const LEADER_THEN_FOLLOWER: Story = Story {
    name: "a-damaged-leader-and-later-a-follower",
    seed: 10_501,
    faults: &[harm(2_000, 5_000, Leader, Harm::State), harm(8_000, 4_000, Follower(0), Harm::State)],
    must_reach: REPAIRED,
    ..PLAIN
};

/// The leader crashes during the first repair.
pub(super) const TWO_OF_FIVE: Story = Story {
    name: "two-of-five-stores-are-damaged",
    seed: 10_502,
    replicas: 5,
    faults: &[
        harm(2_000, 11_000, Follower(0), Harm::State),
        harm(2_000, 11_000, Follower(1), Harm::State),
        fault(4_400, 500, What::CrashLeader),
    ],
    must_reach: REPAIRED,
    ..PLAIN
};

/// Without a majority no leader can agree.
pub(super) const TWO_OF_THREE: Story = Story {
    name: "two-of-three-stores-are-damaged",
    seed: 10_503,
    faults: &[harm(2_000, 3_000, Follower(0), Harm::State), harm(2_000, 3_000, Follower(1), Harm::State)],
    must_reach: &["harmed stores"],
    must_not_reach: KEPT,
    ..PLAIN
};

pub(super) const REVERTED: Story = Story {
    name: "a-follower-is-reverted",
    seed: 10_504,
    faults: &[harm(2_000, 1_500, Follower(0), Harm::Revert)],
    must_reach: &["disks reverted", "repairs completed"],
    ..PLAIN
};

pub(super) const HISTORY_OF_LEADER: Story = Story {
    name: "the-history-of-the-leader-is-damaged",
    seed: 10_505,
    faults: &[harm(2_000, 11_000, Leader, Harm::History)],
    must_reach: REPAIRED,
    ..PLAIN
};

/// Each store may have the last copy of some rows.
pub(super) const ALL_HISTORIES: Story = Story {
    name: "every-history-is-damaged",
    seed: 10_506,
    faults: &[
        harm(2_000, 20_000, Leader, Harm::ColdHistory),
        harm(2_000, 20_000, Follower(0), Harm::ColdHistory),
        harm(2_000, 20_000, Follower(1), Harm::History),
    ],
    must_reach: &["harmed stores"],
    ..PLAIN
};

/// The first controller votes again when its disk is back. The second is repaired when it has room.
pub(super) const NO_EVIDENCE_NO_ROOM: Story = Story {
    name: "a-disk-fails-and-another-is-full",
    seed: 10_507,
    faults: &[
        harm(1_000, 4_000, Follower(0), Harm::Unreadable),
        harm(7_000, 4_000, Follower(1), Harm::StateOnFullDisk),
    ],
    must_reach: &["harmed stores"],
    ..PLAIN
};
