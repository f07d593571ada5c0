//! Runs the commands of the cluster.
//!
//! The signals belong to the program that has loaded this library. It may ignore SIGCHLD or reap all children, so no
//! result depends on wait(2). It may also die of SIGPIPE, so no write goes to a pipe without a reader.

use std::io::{self, Read, Write};
use std::process::{Command, Stdio};
use std::thread;

use crate::error::{Code, Error, Outcome};
use crate::job_id::JobId;

/// Variables with these prefixes would change which jobs a command sees, or how it prints them.
const USER_PREFERENCES: [&str; 5] = ["SQUEUE_", "SACCT_", "SCANCEL_", "SCONTROL_", "SLURM_CLUSTERS"];
/// A script that runs its arguments, and adds a line with their exit code to the output.
const PRINT_EXIT_CODE: &str = r#""$@"; printf '\n%d' $?"#;

struct Printed {
    output: String,
    errors: String,
}

/// Returns the id of the new job. No shell starts sbatch, because it would change the environment of the job.
pub(crate) fn sbatch(options: &[String], script: &str) -> Outcome<String> {
    let printed = capture(Command::new("sbatch").args(options).arg("--parsable"), script);
    let Printed { output, errors } = printed.map_err(|why| Code::Internal.because(format!("sbatch: {why}")))?;
    // sbatch prints `12;beta` if an option or a variable has named clusters.
    let id = output.lines().last().unwrap_or_default().replacen(';', ".", 1);
    if JobId::parse(&id).is_ok() {
        return Ok(id);
    }
    if errors.is_empty() {
        return Err(Code::DeniedByDrm.because(format!("sbatch has submitted no job: {output}")));
    }
    Err(failure("sbatch", &errors, Code::DeniedByDrm))
}

/// Runs a command in a cluster, by default in that of this host, and returns its output.
/// `refusal`: the error of a failure that has no better one.
pub(crate) fn run_in(cluster: Option<&str>, program: &str, arguments: &[&str], refusal: Code) -> Outcome<String> {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", PRINT_EXIT_CODE, "sh", program]);
    if let Some(name) = cluster {
        command.args(["-M", name]);
    }
    command.args(arguments).env("SLURM_TIME_FORMAT", "%s");
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    for name in names.filter(|name| USER_PREFERENCES.iter().any(|prefix| name.starts_with(prefix))) {
        command.env_remove(name);
    }
    let printed = capture(&mut command, "").map_err(|why| Code::Internal.because(format!("{program}: {why}")))?;
    let (output, exit_code) = printed.output.rsplit_once('\n').unwrap_or_default();
    match exit_code.parse::<u8>() {
        Ok(0) => Ok(output.to_owned()),
        // Higher codes are those of the shell, for a command that is missing or was killed.
        Ok(1..126) => Err(failure(program, &printed.errors, refusal)),
        _ => Err(Code::Internal.because(format!("{program} has no result: {}", printed.errors.trim()))),
    }
}

fn capture(command: &mut Command, input: &str) -> io::Result<Printed> {
    let (unread, mut writer) = io::pipe()?;
    command.stdin(unread.try_clone()?).stdout(Stdio::piped()).stderr(Stdio::piped());
    thread::scope(|scope| {
        thread::Builder::new().spawn_scoped(scope, move || writer.write_all(input.as_bytes()))?;
        let printed = run_to_end(command);
        // A command that refuses its options reads no input.
        read_text(unread)?;
        printed
    })
}

fn run_to_end(command: &mut Command) -> io::Result<Printed> {
    let mut child = command.spawn()?;
    let stdout = child.stdout.take().expect("it is piped");
    let stderr = child.stderr.take().expect("it is piped");
    let error_reader = thread::Builder::new().spawn(|| read_text(stderr));
    let output = read_text(stdout);
    let _may_be_reaped = child.wait();
    // The output counts also without the messages, because it may have the id of a job.
    let errors = error_reader.and_then(|reader| reader.join().expect("reading does not panic"));
    Ok(Printed { output: output?, errors: errors.unwrap_or_else(|why| why.to_string()) })
}

fn read_text(mut pipe: impl Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    pipe.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn failure(program: &str, message: &str, refusal: Code) -> Error {
    // The message about an unknown cluster also has the words for a silent one.
    let code = match program {
        _ if !message.contains("known by database") => code_of(message).unwrap_or(refusal),
        "sbatch" => refusal,
        _ => Code::InvalidJob,
    };
    code.because(message.trim())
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
