//! Starts a program of the site, and waits for its end. Its file system may hang, so its time-out includes its start.

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use muster_channel::outside::Lane;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::process::{Child, Command};
use tokio::time::{Instant, timeout};
use tracing::warn;

use super::Variables;
use crate::containment::cgroup::hook::HookGroups;
use crate::containment::{daemon_children, unprotect};
use crate::host::shortage;

/// Longest `NAME=value` with its closing NUL that the kernel passes to a program, bytes (`MAX_ARG_STRLEN`).
const VARIABLE_BYTES_MAX: usize = 128 * 1024;
/// The same after the kernel refused all variables together, bytes. Some 20 of these and those of plug-ins fit
/// into the 128 KiB that it always takes.
const SHORT_BYTES_MAX: usize = 1024;
/// How long a killed program is waited for. One that waits for a file server may not end before the server returns.
const KILL_WAIT_MAX: Duration = Duration::from_secs(5);

/// The time that one program has for its start and its run.
#[derive(Clone, Copy)]
pub(super) struct Deadline {
    began: Instant,
    limit: Duration,
}

impl Deadline {
    pub(super) fn after(limit: Duration) -> Self {
        Self { began: Instant::now(), limit }
    }

    pub(super) fn left(self) -> Duration {
        self.limit.saturating_sub(self.began.elapsed())
    }
}

/// Runs a program without input and output.
pub(super) async fn run(
    lane: &'static Lane,
    program: &Path,
    variables: &Variables,
    limit: Duration,
) -> Result<(), String> {
    run_in(None, lane, program, variables, limit).await
}

/// Runs a program without input and output, in the cgroups of a job if they are given.
pub(super) async fn run_in(
    groups: Option<&HookGroups>,
    lane: &'static Lane,
    program: &Path,
    variables: &Variables,
    limit: Duration,
) -> Result<(), String> {
    let command = || {
        let mut command = quiet(program);
        if let Some(groups) = groups {
            groups.confine(&mut command);
        }
        command
    };
    let deadline = Deadline::after(limit);
    let child = start(lane, command, variables, deadline).await.map_err(|e| e.to_string())?;
    wait(child, deadline).await
}

/// Starts the program. Texts of the job that are too long for the kernel are replaced by empty ones: they must not prevent it.
pub(super) async fn start(
    lane: &'static Lane,
    command: impl Fn() -> Command,
    variables: &Variables,
    deadline: Deadline,
) -> io::Result<Child> {
    match spawn(lane, &command, &shortened(variables, VARIABLE_BYTES_MAX), deadline).await {
        Err(e) if e.kind() == io::ErrorKind::ArgumentListTooLong => {
            spawn(lane, &command, &shortened(variables, SHORT_BYTES_MAX), deadline).await
        }
        spawned => spawned,
    }
}

pub(super) async fn wait(mut child: Child, deadline: Deadline) -> Result<(), String> {
    let pid = child.id().unwrap_or(0) as i32;
    let Ok(status) = timeout(deadline.left(), child.wait()).await else {
        kill_group(pid);
        let reaping = muster_channel::spawn(async move {
            let _ = child.wait().await;
            daemon_children::forget(pid);
        });
        let outcome = if timeout(KILL_WAIT_MAX, reaping).await.is_ok() { "killed" } else { "SIGKILL does not end it" };
        return Err(format!("still running after {:?}: {outcome}", deadline.limit));
    };
    daemon_children::forget(pid);
    match status {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(status.to_string()),
        Err(e) => Err(e.to_string()),
    }
}

pub(super) fn quiet(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
    command
}

async fn spawn(
    lane: &'static Lane,
    command: &impl Fn() -> Command,
    variables: &Variables,
    deadline: Deadline,
) -> io::Result<Child> {
    let once = || {
        let mut command = command();
        command.env_clear().envs(variables.iter().cloned()).current_dir("/");
        daemon_children::start_in_lane(lane.start(command, deadline.left()))
    };
    let child = shortage::retry_async(deadline.left(), once).await?;
    unprotect(child.id());
    Ok(child)
}

/// Empties every value that is longer than `bytes_max` or has a NUL byte. All names stay, for programs under `set -u`.
fn shortened(variables: &Variables, bytes_max: usize) -> Variables {
    let shorten = |(name, value): &(String, String)| {
        let bytes = name.len() + value.len() + 2;
        if bytes <= bytes_max && !value.contains('\0') {
            return (name.clone(), value.clone());
        }
        warn!("prolog or epilog gets an empty {name}: it has {bytes} bytes of at most {bytes_max}, or a NUL byte");
        (name.clone(), String::new())
    };
    variables.iter().map(shorten).collect()
}

fn kill_group(leader: i32) {
    // Without a leader there is no group, and 0 would be this daemon's own.
    if leader > 0 {
        let _ = killpg(Pid::from_raw(leader), Signal::SIGKILL);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hooks::owned;

    #[test]
    fn texts_that_the_kernel_refuses_are_emptied() {
        let env = [
            ("SLURM_JOB_ID", "7".to_owned()),
            ("SLURM_JOB_COMMENT", "a".repeat(VARIABLE_BYTES_MAX - "SLURM_JOB_COMMENT=".len())),
            ("SLURM_JOB_NAME", "a\0b".to_owned()),
            ("SLURM_JOB_ACCOUNT", "a=b\nc".to_owned()),
        ];
        let given: Vec<String> =
            shortened(&env.map(owned).to_vec(), VARIABLE_BYTES_MAX).into_iter().map(|(_, value)| value).collect();
        assert_eq!(given, ["7", "", "", "a=b\nc"]);
    }

    #[tokio::test]
    async fn many_long_texts_do_not_prevent_a_program_from_starting() {
        let long = "a".repeat(VARIABLE_BYTES_MAX - 100);
        // More than any stack limit lets through: a quarter of it, and 6 MiB at most.
        let names = (0..64).map(|number| format!("TEXT_{number}"));
        let env: Variables = names.map(|name| (name, long.clone())).collect();
        static LANE: Lane = Lane::new("test", 1);
        assert_eq!(run(&LANE, Path::new("/bin/true"), &env, Duration::MAX).await, Ok(()));
    }
}
