//! Feature levels: what a program supports, and what the cluster allows.

use super::feature::Feature;

/// The newest feature level that this program supports.
pub const FEATURE_LEVEL_MAX: u32 = Feature::ALL[Feature::ALL.len() - 1].level();
/// The oldest feature level at which this program runs a cluster: that of the release before it.
pub const FEATURE_LEVEL_MIN: u32 = 14;
