//! Task epilogs: the site's and the step's own, as the user, once for each task.
//!
//! The site's epilog may copy results, so it has as much time as a task: it gets the signals that end the step.

use std::rc::Rc;

use nix::sys::signal::Signal;
use nix::unistd::Pid;
use tokio::signal::unix::Signal as Signals;
use tokio::time::{Duration, Instant, sleep, timeout};
use tracing::warn;

use super::plan::TaskPlan;
use super::state::StepState;
use super::task::child::{self, TaskContext};
use crate::containment::process;

/// srun(1) allows `--task-epilog` "a few seconds". An epilog that takes longer is killed with its children. For the
/// site's epilog, this time begins when the step is killed.
const EPILOG_MAX: Duration = Duration::from_secs(5);
/// So long after the order to end a step, no further epilog begins once `KillWait` is over. It is that key's default.
const ALL_AFTER_END_MAX: Duration = Duration::from_secs(30);
/// An epilog that still exists so long after SIGKILL cannot be killed.
const KILL_MAX: Duration = Duration::from_secs(2);

/// When [`EPILOG_MAX`] begins for a program.
#[derive(Clone, Copy)]
enum LimitFrom {
    OwnStart,
    KillOfStep,
}

/// Runs them one after the other. Runs none if a task could not be killed, or once the node's lease has ended.
pub(super) async fn run_all(state: &Rc<StepState>, context: &TaskContext<'_>, children: &mut Signals) {
    if state.tasks.has_live() {
        return;
    }
    let mut until = None;
    let programs =
        [(&state.launch.task_epilog, LimitFrom::KillOfStep), (&context.plan.task_epilog, LimitFrom::OwnStart)];
    for (program, limit) in programs.into_iter().filter(|(path, _)| !path.is_empty()) {
        for task in &context.plan.tasks {
            if state.is_ending.get() {
                until.get_or_insert_with(|| Instant::now() + ALL_AFTER_END_MAX);
            }
            let is_late = state.killed_at.get().is_some() && until.is_some_and(|until| Instant::now() >= until);
            if is_late || state.is_past_lease() || !run(state, context, program, limit, task, children).await {
                return warn!("{}: not all task epilogs were run", state.title);
            }
        }
    }
}

/// Returns whether the epilog has ended.
async fn run(
    state: &Rc<StepState>,
    context: &TaskContext<'_>,
    program: &str,
    limit: LimitFrom,
    task: &TaskPlan,
    children: &mut Signals,
) -> bool {
    let spawned = child::spawn_epilog(context, program, task);
    state.task_epilog.set(spawned.ok().map(Pid::as_raw));
    let has_ended = wait(state, program, limit, spawned, children).await;
    state.task_epilog.set(None);
    has_ended
}

/// Lets the runtime remove the container of each task, within the time of an epilog.
pub(super) async fn remove_containers(state: &Rc<StepState>, context: &TaskContext<'_>, children: &mut Signals) {
    let Some(container) = &context.enclosure.container else { return };
    for task in context.plan.tasks.iter().take_while(|_| !state.is_past_lease()) {
        let started = Instant::now();
        let pid = state.tasks.unreused_pid(task.global);
        let remove = |env: &_| {
            container.remove(task.global, &context.plan.work_dir, pid, env);
            0
        };
        let spawned = child::spawn_after(context, task, remove);
        wait(state, "of the container", LimitFrom::OwnStart, spawned, children).await;
        if started.elapsed() >= EPILOG_MAX {
            return;
        }
    }
}

/// Returns whether the epilog has ended.
async fn wait(
    state: &Rc<StepState>,
    program: &str,
    limit: LimitFrom,
    spawned: nix::Result<Pid>,
    children: &mut Signals,
) -> bool {
    let epilog = match spawned {
        Ok(pid) => pid.as_raw(),
        Err(e) => {
            warn!("TaskEpilog {program}: {e}");
            return true;
        }
    };
    tokio::select! {
        biased;
        () = until_reaped(state, epilog, children) => return true,
        () = until_overdue(state, limit) => {}
    }
    warn!("TaskEpilog {program} still runs after {EPILOG_MAX:?}: killed");
    for process in process::descendants(epilog).into_iter().chain(process::read(epilog)) {
        process.signal(Signal::SIGKILL as i32);
    }
    timeout(KILL_MAX, until_reaped(state, epilog, children)).await.is_ok()
}

async fn until_overdue(state: &StepState, limit: LimitFrom) {
    while matches!(limit, LimitFrom::KillOfStep) && state.killed_at.get().is_none() {
        state.end_ordered.notified().await;
    }
    sleep(EPILOG_MAX).await;
}

/// Waits until the process has no entry in /proc, because it may be reaped elsewhere.
async fn until_reaped(state: &Rc<StepState>, pid: i32, children: &mut Signals) {
    while state.reap() && process::read(pid).is_some() {
        children.recv().await;
    }
}
