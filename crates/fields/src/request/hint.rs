//! What `--hint` means for a job.

use super::option_error::OptionError;

/// As in Slurm, `--hint` has no effect beside these, unless it comes from a stronger source.
pub const BEFORE_HINT: [&str; 3] = ["threads-per-core", "extra-node-info", "ntasks-per-core"];
const HELP: &str = "\
Application hint options:
    --hint=TYPE
        compute_bound, memory_bound  one thread of each core, and tasks are bound to cores
        nomultithread                one thread of each core
        multithread                  all threads
";

/// Threads for each core. All hints but `multithread` mean one.
pub fn threads_of_hint(hint: &str) -> Result<u32, OptionError> {
    match hint {
        "nomultithread" | "compute_bound" | "memory_bound" => Ok(1),
        "multithread" => Ok(0),
        "help" => Err(OptionError::Help(HELP.into())),
        _ => Err(OptionError::Refused(format!("unrecognized --hint argument \"{hint}\", see --hint=help"))),
    }
}
