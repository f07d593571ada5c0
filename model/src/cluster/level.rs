//! Feature levels: what a program supports, and what the cluster allows.

use muster_dialect::conf::Config;

/// The newest feature level that this program supports.
pub const FEATURE_LEVEL_MAX: u32 = 10;
/// The level that every cluster has.
pub const FIRST_LEVEL: u32 = 1;
/// From this level on, time can count as proof of death, and nodes report their lease.
pub const PROOF_LEVEL: u32 = 2;
/// From this level on, the cluster has accounts and reservations.
pub const POLICY_LEVEL: u32 = 3;
/// From this level on, the history can be purged, a restore draws no conclusion from a lost result, nodes resume
/// their sessions, cluster time can be set back, and a job has its batch step when it is placed.
pub const UPKEEP_LEVEL: u32 = 4;
/// From this level on, jobs and accounts follow the rules of Slurm 26.05 where those of 22.05 differ.
pub const DIALECT_LEVEL: u32 = 5;
/// From this level on, a job in any state remembers a run that a restore has lost.
pub(super) const LOST_RUN_LEVEL: u32 = 6;
/// From this level on, jobs may name alternatives, the history keeps scripts, nodes resume by themselves, and
/// `AllocNodes`, `Alternate` and `MaxTasksPerNode` act.
pub const CHOICES_LEVEL: u32 = 6;
/// From this level on, reservations have devices, steps have ports, licenses may come from a server, and a job
/// remembers the node that failed.
pub const RESOURCES_LEVEL: u32 = 7;
/// From this level on, nodes can be created and deleted without a change of the files, and a site's scripts and plug-ins act.
pub const EXTENSIONS_LEVEL: u32 = 8;
/// From this level on, jobs have burst buffers, a private `/tmp`, X11 and a security context, and nodes change their features.
pub const SURROUNDINGS_LEVEL: u32 = 9;
/// From this level on, the cluster has several topologies, segments, external jobs, energy and power budgets.
pub const FACILITY_LEVEL: u32 = 10;

/// The setting of `config` that `level` does not allow, with the level that it needs: "ProofOfDeath needs feature level 2".
pub fn setting_beyond(config: &Config, level: u32) -> Option<String> {
    let settings = [
        ("ProofOfDeath", config.fence.names_proof, PROOF_LEVEL),
        ("WatchdogDevice", config.fence.watchdog.is_some(), UPKEEP_LEVEL),
        ("a Purge or Archive key", config.retention.is_named, UPKEEP_LEVEL),
        ("AuthType=auth/slurm", config.signs_with_key(), FACILITY_LEVEL),
    ];
    let (name, _, needed) = settings.into_iter().find(|(_, is_set, needed)| *is_set && level < *needed)?;
    Some(format!("{name} needs feature level {needed}"))
}
