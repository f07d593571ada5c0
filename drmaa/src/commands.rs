//! Runs the commands of the cluster.

use std::io::Write;
use std::process::{Command, Stdio};

use crate::error::{Code, Outcome};

/// Variables with these prefixes would change which jobs a command sees, or how it prints them.
const USER_PREFERENCES: [&str; 5] = ["SQUEUE_", "SACCT_", "SCANCEL_", "SCONTROL_", "SLURM_CLUSTERS"];

/// Returns the standard output. `refusal`: the error of a failure that has no better one.
pub(crate) fn run(program: &str, arguments: &[impl AsRef<str>], input: &str, refusal: Code) -> Outcome<String> {
    let mut command = Command::new(program);
    command.args(arguments.iter().map(AsRef::as_ref));
    // The job inherits the environment of sbatch.
    if program != "sbatch" {
        let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
        for name in names.filter(|name| USER_PREFERENCES.iter().any(|prefix| name.starts_with(prefix))) {
            command.env_remove(name);
        }
        command.env("SLURM_TIME_FORMAT", "%s");
    }
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let cannot_run = |why| Code::Internal.because(format!("{program}: {why}"));
    let mut child = command.spawn().map_err(cannot_run)?;
    // A command that refuses its options reads no input, and says why below.
    let _ = child.stdin.take().map(|mut pipe| pipe.write_all(input.as_bytes()));
    let output = child.wait_with_output().map_err(cannot_run)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let message = String::from_utf8_lossy(&output.stderr);
    // The message about an unknown cluster also has the words for a silent one.
    let code = match program {
        _ if !message.contains("known by database") => code_of(&message).unwrap_or(refusal),
        "sbatch" => refusal,
        _ => Code::InvalidJob,
    };
    Err(code.because(message.trim()))
}

/// Runs a command without input in a cluster. `None`: in that of this host.
pub(crate) fn run_in(cluster: Option<&str>, program: &str, arguments: &[&str], refusal: Code) -> Outcome<String> {
    match cluster {
        Some(name) => run(program, &[&["-M", name], arguments].concat(), "", refusal),
        None => run(program, arguments, "", refusal),
    }
}

fn code_of(message: &str) -> Option<Code> {
    let known = [
        ("Socket timed out", Code::CommunicationFailure),
        ("Unable to contact", Code::CommunicationFailure),
        ("can't be reached now", Code::CommunicationFailure),
        ("Invalid job id", Code::InvalidJob),
        ("Access/permission denied", Code::AuthFailure),
    ];
    known.into_iter().find_map(|(words, code)| message.contains(words).then_some(code))
}
