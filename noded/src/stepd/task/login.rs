//! The environment of a login, for `sbatch --get-user-env` and `--export=NONE`: what `su - USER` gives.
//!
//! It is read in the task's process, inside the step's cgroups, and before that process becomes the user. The profile
//! runs as the user. Nothing here has a time limit: the supervisor has one, and ends the step.

use std::fs::File;
use std::io::{self, PipeReader, PipeWriter, Read};
use std::os::fd::AsFd;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use muster_dialect::raw;
use nix::libc;
use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::prctl::set_child_subreaper;
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{Pid, Uid, User, chdir};
use rustix::stdio::{dup2_stderr, dup2_stdin, dup2_stdout};

use super::child::{TaskContext, fork_child};
use super::opening;
use crate::containment::own_step::{self, MARKER};
use crate::host::shortage;
use crate::stepd::plan::Login;
use crate::stepd::plan::environment::{Environment, PATH_DEFAULT};

/// Most output of a login that is read, bytes. The kernel starts no program with an environment of over 6 MiB.
const BYTES_MAX: usize = 16 << 20;
/// Between two looks at a login that prints nothing. Its background processes may keep the pipe open after its end.
const POLL_INTERVAL_MS: u8 = 50;
/// Between two rounds of killing what a profile has left behind.
const KILL_AGAIN: Duration = Duration::from_millis(10);
/// Where `su` is searched for. The job's `PATH` must not choose a program that runs as root.
const SU_PATHS: [&str; 2] = ["/usr/bin/su", "/bin/su"];
/// Stands before and after the variables, which tells them from whatever the profile prints.
const DELIMITER: &str = "muster-login";
/// Variables that are not taken over. They describe the shell itself, or a display that the job does not have.
const SHELL_OWN: [&str; 5] = ["_", "PWD", "OLDPWD", "SHLVL", "DISPLAY"];

/// Returns the variables of a login, or `None` if it has failed. No process of the login is left then.
pub(super) fn read(context: &TaskContext<'_>, login: &Login) -> Option<Environment> {
    if let Some(su) = usable_su(context, login)
        && let Some(variables) = variables_of(|| execute_su(context, su, login))
    {
        return Some(variables);
    }
    // The rules of PAM for `su` may refuse a user who may run jobs, for example one with an expired password.
    variables_of(|| execute_shell(context, login))
}

/// Adds the variables of a login that `env` does not have.
pub(super) fn fill(env: &mut Environment, of_login: &Environment) {
    for (name, value) in of_login {
        env.entry(name.clone()).or_insert_with(|| value.clone());
    }
    let path = env.entry("PATH".into()).or_insert_with(|| PATH_DEFAULT.into());
    if let Some(folder) = muster_channel::inside_folder() {
        // A login would find the srun of the outer system.
        path.insert_str(0, &format!("{}/bin:", folder.display()));
    }
    env.entry("TMPDIR".into()).or_insert_with(|| "/tmp".into());
}

/// `su` needs root, and a node on which the name means the job's user. It would run the profile without the job's
/// security label.
fn usable_su(context: &TaskContext<'_>, login: &Login) -> Option<&'static str> {
    if !Uid::effective().is_root() || context.enclosure.has_label() {
        return None;
    }
    let known = User::from_name(&login.user_name).ok()??;
    if known.uid.as_raw() != context.plan.user.uid {
        return None;
    }
    SU_PATHS.into_iter().find(|path| Path::new(path).exists())
}

/// Returns only on failure.
fn execute_su(context: &TaskContext<'_>, su: &str, login: &Login) -> io::Error {
    command(context, su).args(["-l", "-c", &print_variables(), "--", &login.user_name]).exec()
}

/// Returns only on failure.
fn execute_shell(context: &TaskContext<'_>, login: &Login) -> io::Error {
    if context.plan.user.take_identity().is_err() || context.enclosure.label_programs().is_err() {
        return io::ErrorKind::PermissionDenied.into();
    }
    // Like `su`, it goes on without a home directory.
    let _ = chdir(login.home.as_str()).or_else(|_| chdir("/"));
    let shell = if login.shell.starts_with('/') { login.shell.as_str() } else { "/bin/sh" };
    let mut command = command(context, shell);
    command.envs([("HOME", &login.home), ("USER", &login.user_name), ("LOGNAME", &login.user_name)]);
    command.env("SHELL", shell);
    // A dash before its name makes every shell a login shell. tcsh does not take `-l` together with `-c`.
    command.arg0(format!("-{}", shell.rsplit('/').next().unwrap_or(shell)));
    command.args(["-c", &print_variables()]).exec()
}

fn command(context: &TaskContext<'_>, program: &str) -> Command {
    let mut command = Command::new(program);
    command.env_clear().env("PATH", PATH_DEFAULT).envs(context.plan.environment.get_key_value(MARKER));
    command
}

/// A line that means the same in sh, csh and fish.
fn print_variables() -> String {
    let delimiter = format!(r"/usr/bin/printf '\0%s\0' {DELIMITER}");
    format!("{delimiter}; /usr/bin/env -0; {delimiter}")
}

/// Runs `execute` in a child. As in Slurm, whatever the profile has started in the background is killed afterwards.
fn variables_of(execute: impl Fn() -> io::Error) -> Option<Environment> {
    set_child_subreaper(true).ok()?;
    let output = output_of(execute);
    while own_step::reap(|_, _, _| ()) {
        own_step::members().iter().for_each(|process| process.signal(libc::SIGKILL));
        std::thread::sleep(KILL_AGAIN);
    }
    set_child_subreaper(false).ok()?;
    parse(&output.ok()?)
}

fn output_of(execute: impl Fn() -> io::Error) -> io::Result<Vec<u8>> {
    let (reader, writer) = io::pipe()?;
    let start = || {
        if redirect(&writer).is_ok() {
            execute();
        }
        1
    };
    let child = shortage::retry_blocking(shortage::EXEC_WAIT_MAX, || Ok(fork_child(false, start)?))?;
    // The writer stays open, so that only the end of the child ends this. `su` closes its session before that.
    read_until_end(reader, child)
}

fn redirect(output: &PipeWriter) -> io::Result<()> {
    let null = File::options().read(true).write(true).open("/dev/null")?;
    dup2_stdin(&null)?;
    dup2_stdout(output)?;
    dup2_stderr(&null)?;
    drop(null);
    opening::close_others(None);
    Ok(())
}

fn read_until_end(mut pipe: PipeReader, child: Pid) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    while bytes.len() <= BYTES_MAX {
        // An interrupted wait is only a shorter one.
        let _ = poll(&mut [PollFd::new(pipe.as_fd(), PollFlags::POLLIN)], POLL_INTERVAL_MS);
        let has_ended = waitpid(child, Some(WaitPidFlag::WNOHANG))? != WaitStatus::StillAlive;
        let waiting = rustix::io::ioctl_fionread(&pipe)?;
        pipe.by_ref().take(waiting).read_to_end(&mut bytes)?;
        if has_ended {
            return Ok(bytes);
        }
    }
    Err(io::ErrorKind::FileTooLarge.into())
}

/// `NAME=value\0` each, between two delimiters. `None` if the shell did not print all of them.
fn parse(bytes: &[u8]) -> Option<Environment> {
    let is_delimiter = |entry: &[u8]| entry == DELIMITER.as_bytes();
    let mut variables = Environment::new();
    for entry in bytes.split(|byte| *byte == 0).skip_while(|entry| !is_delimiter(entry)).skip(1) {
        if is_delimiter(entry) {
            return Some(variables);
        }
        if let Some((name, value)) = raw::text(entry).split_once('=')
            && !name.is_empty()
            && !SHELL_OWN.contains(&name)
        {
            variables.insert(name.to_owned(), value.to_owned());
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn functions_and_several_lines_are_variables_and_what_a_profile_prints_is_not() {
        let output = b"Quota=3\0muster-login\0A=1=2\nx\0_=/usr/bin/env\0BASH_FUNC_f%%=() {}\0\0muster-login\0Bye=1\n";
        let expected = [("A", "1=2\nx"), ("BASH_FUNC_f%%", "() {}")].map(|(name, value)| (name.into(), value.into()));
        assert_eq!(parse(output), Some(Environment::from(expected)));
    }

    #[test]
    fn a_login_that_ends_early_has_failed() {
        assert_eq!(parse(b"This account is currently not available.\n"), None);
        assert_eq!(parse(b"\0muster-login\0A=1\0"), None);
    }
}
