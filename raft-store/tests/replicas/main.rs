//! Several replicas in one process, with crashes, network partitions and faulty disks.
//!
//! Tests on the simulated disk use virtual time: they run fast, and do not depend on the machine.

// Helper functions of tests may panic too.
#![allow(clippy::unwrap_used)]

mod agreement;
mod backup;
mod cluster;
mod copies;
mod disk;
mod elections;
mod faults;
mod growth;
mod leaders;
mod log_damage;
mod network;
mod poison;
mod snapshots;
