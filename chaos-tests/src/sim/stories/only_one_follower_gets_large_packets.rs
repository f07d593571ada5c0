//! The login host's links to the leader and to one follower lose large packets. Each submit finds the other follower in time.

use super::{PLAIN, Story, What, fault};
use crate::oracle::links::Loss;
use crate::sim::links::Host;

pub(super) const STORY: Story = Story {
    name: "only-one-follower-gets-large-packets",
    seed: 1,
    cuts_links: true,
    faults: &[
        fault(1_000, 15_000, What::CutLink(Host::Login, Host::Leader, Loss::Large)),
        fault(1_000, 15_000, What::CutLink(Host::Login, Host::Follower(0), Loss::Large)),
    ],
    must_reach: &["links that lose large packets"],
    ..PLAIN
};
