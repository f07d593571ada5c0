//! The controllers lose contact to three nodes at once. These are more than the storm guard allows, so none is fenced, and
//! none is fenced while they return.
//!
//! With a few seeds, one node waits longer than `FenceRetry` for the answer to a lost message: the simulated network does
//! not repeat messages, as TCP does.

use super::{Devices, Manner, PLAIN, Story, What, fault};

pub(super) const STORY: Story = Story {
    name: "a-network-fault",
    seed: 8,
    devices: Some(Devices { manner: Manner::Well, max_fences: 1, wait_s: 8 }),
    faults: &[
        fault(1_500, 11_000, What::CutNode(0)),
        fault(1_500, 11_000, What::CutNode(1)),
        fault(1_500, 11_000, What::CutNode(2)),
    ],
    must_reach: &["nodes lost", "fences held back", "fences cancelled"],
    must_not_reach: &["strikes", "strikes without an open fence"],
    ..PLAIN
};
