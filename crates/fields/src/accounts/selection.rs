//! The conditions of a change. One that is empty or ignored would change more than was meant, so this type has none.

use std::ops::Deref;

use super::conditions::{Conditions, Key};

/// Conditions of which each has a value and acts. Without any condition, it selects all records.
pub struct Selection(Conditions);

/// A condition that refuses a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SelectionError {
    Empty(Key),
    Unused(Key),
}

impl Selection {
    /// `tested` has the conditions that the change evaluates. Beside the name of a user or an account, those in
    /// `may_be_empty` take the empty text, which selects the association without a partition or without a user.
    ///
    /// # Errors
    /// The first condition that is empty or would not act.
    pub fn new(conditions: Conditions, tested: &[Key], may_be_empty: &[Key]) -> Result<Self, SelectionError> {
        let has_name = conditions.names_any(&[Key::Names, Key::Accounts]);
        for key in conditions.keys() {
            if !tested.contains(&key) {
                return Err(SelectionError::Unused(key));
            }
            let is_valid = match conditions.of(key) {
                [] => matches!(key, Key::OnlyDefaults | Key::WithAssociations),
                [only] if only.is_empty() => has_name && may_be_empty.contains(&key),
                values => !values.iter().any(String::is_empty),
            };
            if !is_valid {
                return Err(SelectionError::Empty(key));
            }
        }
        Ok(Self(conditions))
    }
}

impl Deref for Selection {
    type Target = Conditions;

    fn deref(&self) -> &Conditions {
        &self.0
    }
}
