//! Messages of the supervisor to the user, with Slurm's texts.

use std::io::{self, Write};

use muster_proto::durable::EndCause;

/// The beginning of every line.
pub(crate) fn prefix() -> String {
    let now_ms = (muster_channel::Platform::real().wall_ms)();
    format!("[{}.{:03}] error: ", local_time(now_ms), now_ms % 1_000)
}

/// What has ended a step that was cancelled.
#[derive(Clone, Copy)]
pub(crate) enum Cancellation {
    Terminated,
    Killed,
    /// `srun --kill-on-bad-exit`
    TaskFailure,
}

/// `*** JOB 12 ON n1 CANCELLED AT 2026-11-21T22:39:28 DUE TO … ***`. `what` is `JOB 12` or `STEP 12.0`.
pub(crate) fn ended(node_name: &str, what: &str, cause: EndCause, how: Cancellation, now_ms: u64) -> String {
    let at = local_time(now_ms);
    let why = match cause {
        EndCause::Timeout => " DUE TO TIME LIMIT",
        EndCause::Preempted => " DUE TO PREEMPTION",
        EndCause::Requeued => " DUE TO JOB REQUEUE",
        EndCause::NodeFail => " DUE TO NODE FAILURE, SEE SLURMCTLD LOG FOR DETAILS",
        EndCause::OutOfMemory => " DUE TO OUT-OF-MEMORY",
        EndCause::None | EndCause::Exited | EndCause::Cancelled | EndCause::LaunchFailed | EndCause::Deadline => {
            match how {
                Cancellation::Terminated => " DUE to SIGNAL Terminated",
                Cancellation::Killed => " DUE to SIGNAL Killed",
                Cancellation::TaskFailure => " DUE TO TASK FAILURE",
            }
        }
    };
    format!("{}*** {what} ON {node_name} CANCELLED AT {at}{why} ***", prefix())
}

/// Prints a line to this process's standard error, which is the task's.
pub(crate) fn print(line: &str) {
    // In one write, because tasks may share the file.
    let _ = io::stderr().write_all(format!("{line}\n").as_bytes());
}

pub(crate) fn local_time(now_ms: u64) -> String {
    let now = jiff::Timestamp::from_millisecond(i64::try_from(now_ms).unwrap_or(0)).unwrap_or_default();
    now.to_zoned_datetime(muster_channel::time_zone()).strftime("%Y-%m-%dT%H:%M:%S").to_string()
}

/// The working directory cannot be entered.
pub(crate) fn no_directory(dir: &str, why: &str) -> String {
    format!("{}couldn't chdir to `{dir}': {why}: going to /tmp instead", prefix())
}

/// The program could not be executed.
pub(crate) fn no_program(program: &str, why: &str) -> String {
    format!("{}execve(): {program}: {why}", prefix())
}

/// The interpreter of a script does not exist.
pub(crate) fn bad_interpreter(interpreter: &str, why: &str) -> String {
    format!("{}execve(): bad interpreter({interpreter}): {why}", prefix())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reason_of_an_end_is_named() {
        let line = ended("n1", "JOB 186", EndCause::Timeout, Cancellation::Terminated, 0);
        assert!(line.starts_with("[20") && line.contains("] error: *** JOB 186 ON n1 CANCELLED AT 19"), "{line}");
        assert!(line.ends_with(" DUE TO TIME LIMIT ***"), "{line}");
        let line = ended("n1", "STEP 186.0", EndCause::Cancelled, Cancellation::Killed, 0);
        assert!(line.ends_with(" DUE to SIGNAL Killed ***"), "{line}");
    }
}
