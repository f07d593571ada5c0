//! The settings of `auth/slurm`.

use super::Config;

pub(super) const AUTH_SLURM: &str = "auth/slurm";

impl Config {
    /// Whether credentials are made with slurm.key.
    pub fn signs_with_key(&self) -> bool {
        self.auth_type == AUTH_SLURM
    }

    /// Whether daemons accept such credentials, perhaps beside those of munge.
    pub fn accepts_key(&self) -> bool {
        self.signs_with_key() || (self.auth_type == "auth/munge" && self.accepts_both())
    }

    /// Whether `AuthAltTypes` names the other one of `auth/munge` and `auth/slurm`.
    pub fn accepts_both(&self) -> bool {
        let other = if self.signs_with_key() { "munge" } else { "slurm" };
        self.plugins("AuthAltTypes").iter().any(|plugin| plugin == other)
    }

    /// `AuthInfo=use_client_ids`, which has no effect with munge.
    pub fn uses_client_ids(&self) -> bool {
        self.auth_info.contains_key("use_client_ids") && self.accepts_key()
    }
}
