//! What the changes of accounts and users have in common.

use crate::durable::AssociationSettings;
use crate::durable::accounting_change::Change;

impl Change {
    /// Returns the settings that the change gives to associations, if it has any.
    pub fn association_settings_mut(&mut self) -> Option<&mut AssociationSettings> {
        match self {
            Self::AddAccounts(change) => change.settings.as_mut(),
            Self::AddUsers(change) => change.settings.as_mut(),
            Self::ModifyAccounts(change) => change.settings.as_mut(),
            Self::ModifyUsers(change) => change.settings.as_mut(),
            Self::AddQos(_)
            | Self::ModifyQos(_)
            | Self::DeleteAccounts(_)
            | Self::DeleteUsers(_)
            | Self::DeleteQos(_)
            | Self::AddCoordinators(_)
            | Self::DeleteCoordinators(_)
            | Self::DeleteWckeys(_)
            | Self::ModifyJobs(_)
            | Self::ChangeResources(_) => None,
        }
    }
}
