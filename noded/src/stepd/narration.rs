//! The lines of `srun --slurmd-debug`, with Slurm's texts.

use muster_dialect::exit_code::ExitCode;
use muster_proto::wire::from_tasks;

use super::task::notice::local_time;

pub(super) fn started(task: u32, pid: i32) -> String {
    format!("task {task} ({pid}) started {}", local_time((muster_channel::Platform::real().wall_ms)()))
}

/// `frame` reports the end of the task to srun.
pub(super) fn exited(pid: i32, frame: &from_tasks::Body) -> String {
    let from_tasks::Body::TaskExited(exited) = frame else { return format!("process {pid} exited.") };
    match ExitCode::from_wait_status(exited.wait_status.cast_signed()) {
        ExitCode { signal: 0, code } => format!("task {} ({pid}) exited with exit code {code}.", exited.task),
        ExitCode { signal, .. } => format!("task {} ({pid}) exited. Killed by signal {signal}.", exited.task),
    }
}
