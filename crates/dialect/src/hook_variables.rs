//! Variables that only prologs, epilogs and `MailProg` get, beside [`Job::for_hooks`](crate::variables::Job::for_hooks).

use crate::exit_code::ExitCode;
use crate::variables::Variable;

/// The job's standard input, output and error, and its `--constraint`, as far as the user gave them.
#[must_use]
pub fn request([input, output, error]: [&str; 3], constraints: &str) -> Vec<Variable> {
    let all = [
        ("SLURM_JOB_STDIN", if input.is_empty() { "/dev/null" } else { input }),
        ("SLURM_JOB_STDOUT", output),
        ("SLURM_JOB_STDERR", error),
        ("SLURM_JOB_CONSTRAINTS", constraints),
    ];
    all.into_iter().filter(|(_, text)| !text.is_empty()).map(|(name, text)| (name, text.to_owned())).collect()
}

/// How the job ended. Both arguments are as in wait(2); `derived` is the highest of its steps.
#[must_use]
pub fn exit(wait_status: u32, derived: u32) -> [Variable; 3] {
    [
        ("SLURM_JOB_EXIT_CODE", wait_status.to_string()),
        ("SLURM_JOB_EXIT_CODE2", ExitCode::from_wait_status(wait_status.cast_signed()).to_string()),
        ("SLURM_JOB_DERIVED_EC", derived.to_string()),
    ]
}
