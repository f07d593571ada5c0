//! Feature levels: what a program supports, and what the cluster allows.

use muster_dialect::conf::Config;

use super::feature::Feature;

/// The newest feature level that this program supports.
pub const FEATURE_LEVEL_MAX: u32 = Feature::ALL[Feature::ALL.len() - 1].level();
/// The oldest feature level at which this program runs a cluster: that of the release before it.
pub const FEATURE_LEVEL_MIN: u32 = 14;
/// The level that every cluster has.
pub const FIRST_LEVEL: u32 = 1;

/// The setting of `config` that `level` does not allow, with the level that it needs: "ProofOfDeath needs feature level 2".
pub fn setting_beyond(config: &Config, level: u32) -> Option<String> {
    let settings = [
        ("ProofOfDeath", config.fence.names_proof, Feature::ProofOfDeath),
        ("WatchdogDevice", config.fence.watchdog.is_some(), Feature::Watchdog),
        ("a Purge or Archive key", config.retention.is_named, Feature::Retention),
        ("AuthType=auth/slurm", config.signs_with_key(), Feature::SlurmKey),
        ("this form of topology.yaml", config.has_converted_topologies(), Feature::ConvertedTopologies),
        ("feature{} in Nodes", config.has_feature_function, Feature::FeatureFunction),
        ("a setting of Slurm 26.11", config.has_later_settings, Feature::LaterSettings),
    ];
    let (name, _, needed) = settings.into_iter().find(|(_, is_set, needed)| *is_set && !needed.is_in(level))?;
    Some(format!("{name} needs feature level {}", needed.level()))
}
