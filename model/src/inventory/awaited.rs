//! What a job may ask for although the cluster lacks it now. Sites with nodes that come and go allow that.

use muster_dialect::conf::{Config, parameters};

/// The words of `SchedulerParameters` that let such a job wait.
#[derive(Clone, Copy, Debug, Default)]
pub struct Awaited {
    /// `ignore_constraint_validation`
    pub features: bool,
    /// `ignore_prefer_validation`
    pub preferred_features: bool,
    /// `allow_zero_lic`
    pub licenses: bool,
}

impl Awaited {
    pub(crate) fn of(config: &Config) -> Self {
        Self {
            features: config.has_word(&parameters::IGNORE_CONSTRAINT_VALIDATION),
            preferred_features: config.has_word(&parameters::IGNORE_PREFER_VALIDATION),
            licenses: config.has_word(&parameters::ALLOW_ZERO_LICENSES),
        }
    }
}
