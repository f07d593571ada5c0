//! Questions about [`Trust`] that the state, the controllers and the commands share.

use crate::durable::{AuthorityStage, JoinRole, RevokedKey, Trust};

impl Trust {
    /// Whether the key with this hash is revoked.
    pub fn has_revoked(&self, key: &[u8]) -> bool {
        self.revoked.iter().any(|revoked| revoked.key == key)
    }

    /// The newest revocation of this host, unless it has joined again since.
    pub fn revocation_of(&self, role: JoinRole, name: &str) -> Option<&RevokedKey> {
        self.revoked.iter().rfind(|it| it.role() == role && it.name == name && !it.has_rejoined)
    }
}

impl AuthorityStage {
    /// Its name in `muster ca status`. The audit stores it too, so it must not change.
    pub fn word(self) -> &'static str {
        match self {
            Self::Single => "single",
            Self::Prepared => "prepared",
            Self::Switched => "switched",
        }
    }
}
