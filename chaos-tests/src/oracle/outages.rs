//! The truth about a run with outages of racks, rooms and services.

use std::collections::BTreeSet;

/// See the module.
#[derive(Debug, Default)]
pub struct OutagesSeen {
    /// SLUIDs of the jobs that have every automatic rule on, and never fail or hang by themselves.
    pub healthy_jobs: BTreeSet<u64>,
    /// The nodes that a fault has left without power, each with the virtual ms.
    pub power_cuts: Vec<(String, u64)>,
    /// The nodes that a fence has switched off while they had power, each with the virtual ms.
    pub fenced_alive: Vec<(String, u64)>,
}
