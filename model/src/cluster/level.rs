//! Feature levels: what a program supports, and what the cluster allows.

/// The newest feature level that this program supports.
pub const FEATURE_LEVEL_MAX: u32 = 4;
/// The level that every cluster has.
pub const FIRST_LEVEL: u32 = 1;
/// From this level on, time can count as proof of death, and nodes report their lease.
pub const PROOF_LEVEL: u32 = 2;
/// From this level on, the cluster has accounts and reservations.
pub const POLICY_LEVEL: u32 = 3;
/// From this level on, the history can be purged, and a restore draws no conclusion from a lost result.
pub const UPKEEP_LEVEL: u32 = 4;
