//! Options from the environment: `SBATCH_*`, `SALLOC_*`, `SLURM_*` of srun.

mod table;

use muster_dialect::options::Table;
use muster_fields::request::{OptionError, is_switched_on, options_in};

use super::draft::{Draft, Source};
use crate::connect::Variables;
use table::Form;

/// Options that the environment gives a command, with their values.
pub(crate) fn variables_of<'a>(command: &str, variables: &'a Variables) -> Vec<(&'static str, Option<&'a str>)> {
    let mut out = Vec::new();
    for (name, option, form) in table::of(command) {
        let Some(value) = variables.get(name) else { continue };
        match form {
            Form::Value if value.is_empty() => {}
            Form::Value | Form::Condition => out.push((*option, Some(value))),
            // The manuals of these commands also name `true`.
            Form::Flag if is_switched_on(value) || ["true", "t"].contains(&&*value.to_lowercase()) => {
                out.push((*option, None))
            }
            Form::Flag => {}
            Form::OptionalValue => out.push((*option, Some(value).filter(|value| !value.is_empty()))),
        }
    }
    out
}

/// The variable that sets an option of a command.
pub(crate) fn variable_for(command: &str, option: &str) -> Option<&'static str> {
    table::of(command).iter().find(|(_, known, _)| *known == option).map(|(name, ..)| *name)
}

/// Applies the options in the environment. Refuses options that are not supported: otherwise the job would run
/// differently than its user has configured.
///
/// # Errors
/// The first value that is not valid.
pub(crate) fn from_environment(draft: &mut Draft, table: &Table, variables: &Variables) -> Result<(), OptionError> {
    for (option, value) in options_in(table.command, |name| variables.get(name)) {
        draft.apply(option, value, Source::Environment)?;
    }
    Ok(())
}
