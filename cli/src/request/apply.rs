//! Applies options, one at a time. Each belongs to one of the modules in this folder.

use muster_dialect::options::Found;

use super::draft::{Draft, GivenOption, Source};
use super::option_error::OptionError;
use super::{behaviour, client, placement, resources, task_options, timing, who};

/// Applies an option if it belongs to this group. Returns whether it did.
type Group = fn(&mut Draft, GivenOption<'_>) -> Result<bool, OptionError>;

const GROUPS: [Group; 7] = [
    resources::apply,
    placement::apply,
    timing::apply,
    who::apply,
    behaviour::apply,
    task_options::apply,
    client::apply,
];

impl Draft {
    /// Takes the options of one source, in their order.
    ///
    /// # Errors
    /// The first that cannot be taken.
    pub(crate) fn apply_all(&mut self, found: &[Found], source: Source) -> Result<(), OptionError> {
        found.iter().try_for_each(|one| self.apply(one.means(), one.value.as_deref(), source))
    }

    /// Takes one option by the name of what it means.
    ///
    /// # Errors
    /// Its value is wrong, or it is not built.
    pub(crate) fn apply(&mut self, name: &'static str, value: Option<&str>, source: Source) -> Result<(), OptionError> {
        let given = GivenOption { name, value, source };
        self.note(&given);
        for group in GROUPS {
            if group(self, given)? {
                return Ok(());
            }
        }
        Err(OptionError::NotBuilt(name.to_owned()))
    }
}
