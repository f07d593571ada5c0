//! Control groups of version 1, version 2, or both.
//!
//! ```text
//! BASE/slurm/uid_1000/job_12/step_0/task_3          version 1, in each hierarchy
//! BASE/slurmstepd.scope/SLUID/step_0/user/task_3    version 2
//!      │                │            │    └── counters: memory, processor time, OOM kills; the GPUs of other tasks
//!      │                │            └── memory, swap, cores, devices; freeze, kill
//!      │                └── memory, swap, pids
//!      └── pids
//! ```
//!
//! The node daemon chooses a hierarchy for each controller ([`mounts`]). A supervisor makes the groups that its step
//! needs, and removes those that are empty afterwards. It stays outside of them: no limit, freeze or kill reaches it.

mod counters;
mod delegation;
mod devices;
mod files;
pub(crate) mod hook;
pub(super) mod layout;
mod limits;
pub(super) mod mounts;
mod peak;
pub(super) mod scopes;
pub(crate) mod service;
mod step;

/// Controllers by their names in version 1. Version 2 has the first three in every group.
pub(super) const CPUACCT: &str = "cpuacct";
pub(crate) const DEVICES: &str = "devices";
pub(super) const FREEZER: &str = "freezer";
const CPU: &str = "cpu";
pub(super) const CPUSET: &str = "cpuset";
pub(super) const MEMORY: &str = "memory";
pub(super) const PIDS: &str = "pids";

/// The controllers that a group of version 2 has only if its parent enables them.
const DELEGATED: [&str; 8] = [CPU, CPUSET, MEMORY, PIDS, "io", "rdma", "hugetlb", "misc"];
