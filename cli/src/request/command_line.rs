//! How every command begins: options are read, and `--version` and `--help` are answered, before any other work.

use muster_dialect::job_conditions::{ConditionError, is_blank};
use muster_dialect::options::{self, Parsed, Table};

use crate::connect::{Reporter, to_stderr, to_stdout};
use crate::request::{help, usage, version};

/// Reads the options of a Slurm command, and how much it prints.
///
/// # Errors
/// The exit code, if there is nothing left to do: an error, the version or the help was printed.
pub(crate) fn read(table: &Table, words: &[String]) -> Result<(Parsed, Reporter), u8> {
    let parsed = options::parse(table, words).map_err(|error| {
        to_stderr(&format!("{error}\n"));
        table.exit_code_of_errors()
    })?;
    if parsed.has("version") {
        return Err(print(&format!("{}\n", version::SLURM)));
    }
    if parsed.has("help") {
        return Err(print(&help(table)));
    }
    if parsed.has("usage") {
        return Err(print(&usage(table)));
    }
    let verbosity =
        if parsed.has("quiet") { -1 } else { count(&parsed, "verbose").saturating_add(debug_level(table.command)) };
    let reporter = Reporter { verbosity, ..Reporter::new(table.command) };
    if let Some((name, why)) = table.refused(&parsed) {
        reporter.error(&format!("--{name}: not supported by this version: {why}"));
        return Err(1);
    }
    Ok((parsed, reporter))
}

/// Checks all values of an option that selects what a command changes. Only the last one would act.
///
/// # Errors
/// A text for the user, which begins with `option` and repeats no value.
pub(crate) fn check_condition<'a>(option: &str, values: impl IntoIterator<Item = &'a str>) -> Result<(), String> {
    let mut first = None;
    for value in values {
        if is_blank(value) {
            return Err(format!("{option}: {}", ConditionError::Empty));
        }
        if *first.get_or_insert(value) != value {
            return Err(format!("{option} is given with different values. Repeat the command for each of them"));
        }
    }
    Ok(())
}

/// All values that were given for an option.
pub(crate) fn values_of<'a>(parsed: &'a Parsed, option: &'a str) -> impl Iterator<Item = &'a str> {
    parsed.options.iter().filter(move |found| found.means() == option).filter_map(|found| found.value.as_deref())
}

/// `SBATCH_DEBUG=2` is the same as `-vv`.
fn debug_level(command: &str) -> i8 {
    let name = match command {
        "sbatch" => "SBATCH_DEBUG",
        "salloc" => "SALLOC_DEBUG",
        "srun" => "SLURM_DEBUG",
        _ => return 0,
    };
    std::env::var(name).map_or(0, |level| level.parse().unwrap_or(1).max(0))
}

/// How often an option was given.
fn count(parsed: &Parsed, name: &str) -> i8 {
    let times = parsed.options.iter().filter(|found| found.means() == name).count();
    i8::try_from(times).unwrap_or(i8::MAX)
}

fn print(text: &str) -> u8 {
    u8::from(!to_stdout(text))
}
