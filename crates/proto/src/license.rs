//! Licenses, as they are listed.

use crate::wire::LicenseInfo;

impl LicenseInfo {
    /// What neither jobs nor other users of its server have.
    pub fn free(&self) -> u64 {
        self.total.saturating_sub(self.used).saturating_sub(self.deficit)
    }
}
