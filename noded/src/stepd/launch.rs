//! Starts the tasks of a step, one after the other: if several share a file, the first truncates it before the next one writes.

use std::io;
use std::path::Path;
use std::rc::Rc;

use muster_dialect::errno::{ESLURMD_EXECVE_FAILED, SLURM_ERROR};
use muster_dialect::label::Label;
use muster_dialect::step::LOGIN_FAILED;
use muster_model::cluster::PLUGIN_FAILED;
use muster_proto::durable::StepExit;
use muster_proto::wire::LaunchStep;
use muster_spank::{Callback, Failure};
use tokio::task::JoinSet;
use tokio::time::{Duration, timeout};

use super::plan::{Plan, Program, TaskPlan};
use super::state::StepState;
use super::stdio::files::{self, Files, PipeEnds};
use super::stdio::terminal;
use super::task::child::{self, TaskContext};
use super::task::error_file::ErrorFile;
use super::task::plugins::{PluginError, take_messages};
use super::task::start_report::{self, Report, Reports};
use super::tasks::Task;
use super::{debugger, mpi, narration};
use crate::host::{launch_error, shortage};
use crate::spool::script;
use crate::step_protocol::confinement::Cgroups;
use crate::step_protocol::messages::EXIT_CODE_1;

/// How long the profile of a login may run, seconds. Slurm waits as long.
const LOGIN_S_MAX: u32 = 120;

/// Why a step has no tasks, or not all of them.
pub(super) struct StartFailure {
    pub(super) wait_status: u32,
    pub(super) why: String,
    /// Empty if the node is not at fault.
    pub(super) drain_reason: String,
    /// The node was too short of something to run the batch script, which may run elsewhere.
    pub(super) void: bool,
}

impl StartFailure {
    fn of_job(wait_status: u32, why: impl ToString) -> Self {
        Self { wait_status, why: why.to_string(), drain_reason: String::new(), void: false }
    }

    /// Only a batch step drains its node, and not after a plug-in has got the user's options.
    fn of_plugin(state: &StepState, plan: &Plan, error: &PluginError) -> Self {
        let mut messages = take_messages();
        // A batch step has no output file yet. The node daemon logs its error.
        let cause = messages.pop_if(|_| plan.is_batch).map(|line| line + "\n").unwrap_or_default();
        messages.iter().for_each(|line| state.notify_user(line));
        let (is_of_node, slurms_text) = match error {
            PluginError::Plugin(Failure::Callback { callback: Callback::Init, blames_job, .. }) => {
                (!blames_job, SLURM_ERROR)
            }
            PluginError::Plugin(Failure::Callback { callback: Callback::UserInit, .. }) => {
                (false, ESLURMD_EXECVE_FAILED)
            }
            PluginError::Plugin(Failure::Load { .. } | Failure::Unreadable { .. }) => (true, SLURM_ERROR),
            PluginError::Plugin(Failure::Callback { .. } | Failure::Option { .. }) | PluginError::System(_) => {
                (false, SLURM_ERROR)
            }
        };
        Self::of_site_code(plan, is_of_node, &format!("{cause}{error}"), &slurms_text.text())
    }

    /// As in Slurm, a batch step drains its node and is requeued.
    pub(super) fn of_pam(plan: &Plan, why: &str) -> Self {
        Self::of_site_code(plan, true, why, &ESLURMD_EXECVE_FAILED.text())
    }

    /// `slurms_text` is the reason that srun prints.
    fn of_site_code(plan: &Plan, is_of_node: bool, why: &str, slurms_text: &str) -> Self {
        let first = plan.tasks.first().map_or(0, |task| task.global);
        let drain_reason = if is_of_node && plan.is_batch { PLUGIN_FAILED.to_owned() } else { String::new() };
        let why = format!("{why}\ntask {first} launch failed: {slurms_text}\n{slurms_text}");
        Self { drain_reason, ..Self::of_job(EXIT_CODE_1, why) }
    }

    pub(super) fn exit(self) -> StepExit {
        let Self { wait_status, why, drain_reason, void } = self;
        let end_ms = (muster_channel::Platform::real().wall_ms)();
        StepExit { wait_status, end_ms, error: why, drain_reason, void, ..StepExit::default() }
    }

    fn of_node(what: &str, e: &io::Error) -> Self {
        let (drain_reason, void) = (launch_error::drain_reason(e), shortage::is_shortage(e));
        Self { wait_status: EXIT_CODE_1, why: format!("{what}: {e}"), drain_reason, void }
    }
}

/// Returns the readers of the tasks' pipes when all tasks have opened their files, or the step is being ended.
pub(super) async fn start_tasks(state: &Rc<StepState>, context: &TaskContext<'_>) -> Result<JoinSet<()>, StartFailure> {
    let order = state.launch.order.as_ref().expect("a plan comes from an order");
    if context.plan.is_batch {
        write_script(state, order, context.plan)?;
    }
    if let Some(cgroups) = state.launch.cgroups() {
        make_cgroups(cgroups, context).map_err(|e| StartFailure::of_node("cannot make cgroups", &e))?;
    }
    // Before plug-ins copy it into a container. A job's own namespace is entered later, by each task.
    if state.launch.namespace.is_empty() {
        context.enclosure.show_imex_channel().map_err(|e| StartFailure::of_job(EXIT_CODE_1, e))?;
    }
    let started = state.plugins.start(&state.launch, Some(context.plan));
    // Plug-ins may have taken long.
    if state.is_past_lease() {
        return Err(StartFailure { void: true, ..StartFailure::of_job(EXIT_CODE_1, "the node's lease has ended") });
    }
    started.map_err(|e| StartFailure::of_plugin(state, context.plan, &e))?;
    mpi::start(state, context).await.map_err(|why| StartFailure::of_job(EXIT_CODE_1, why))?;
    state.narrate(|| format!("starting {} tasks", context.plan.tasks.len()));
    let mut files = Files::new(&state.launch, order, context.plan);
    let mut readers = JoinSet::new();
    for task in &context.plan.tasks {
        // The freezer alone would not hold them: SIGKILL thaws the step.
        state.until_resumed().await;
        if state.is_ending.get() {
            break;
        }
        if let Err(failure) = start_task(state, context, task, &mut files, &mut readers).await {
            // The exits that they hold must come before the end of the step.
            readers.shutdown().await;
            return Err(failure);
        }
    }
    Ok(readers)
}

fn make_cgroups(cgroups: &Cgroups, context: &TaskContext<'_>) -> io::Result<()> {
    cgroups.create(context.plan.tasks.len())?;
    for task in &context.plan.tasks {
        let files = context.plan.gpus.denied_files(task.local, &|local| context.enclosure.cores(local));
        cgroups.deny_to_task(task.local, &files)?;
    }
    Ok(())
}

fn write_script(state: &StepState, order: &LaunchStep, plan: &Plan) -> Result<(), StartFailure> {
    let job_id = order.facts.as_ref().map_or(0, |facts| facts.job_id);
    let spool = Path::new(&state.launch.spool);
    let written = script::write(spool, job_id, state.launch.attempt, &order.script);
    written.map_err(|e| StartFailure::of_node("cannot write the batch script", &e))?;
    let given = script::give(spool, job_id, state.launch.attempt, &plan.user);
    given.map_err(|e| StartFailure::of_job(EXIT_CODE_1, format!("cannot give the batch script to its user: {e}")))
}

async fn start_task(
    state: &Rc<StepState>,
    context: &TaskContext<'_>,
    task: &TaskPlan,
    files: &mut Files<'_>,
    readers: &mut JoinSet<()>,
) -> Result<(), StartFailure> {
    let of_job = |e: io::Error| StartFailure::of_job(EXIT_CODE_1, format!("no descriptors for a task: {e}"));
    let plan = context.plan;
    let (streams, ends) = match plan.pty {
        Some(size) if plan.has_terminal(task) => terminal::make(size, &plan.user),
        Some(_) => files::unconnected(),
        None => files.of_task(task.global),
    }
    .map_err(of_job)?;
    // A task that cannot fail before exec sends no report, and the next one need not wait for it.
    let sends_report = plan.login.is_some() || streams.have_named_file() || matches!(plan.program, Program::ByTask(..));
    let (reporter, reports) = sends_report.then(start_report::pair).transpose().map_err(of_job)?.unzip();
    state.plugins.before_fork().map_err(of_job)?;
    let forked = shortage::retry(shortage::START_WAIT_MAX, || match state.is_ending.get() {
        true => Ok(None),
        false => Ok(Some(child::spawn(context, task, &streams, reporter.as_ref())?)),
    });
    let forked = forked.await.map_err(|e| match plan.is_batch {
        true => StartFailure::of_node("fork", &e),
        // The step may have asked for more tasks than the node can run.
        false => StartFailure::of_job(EXIT_CODE_1, format!("fork: {e}")),
    })?;
    // These ends belong to the task alone: the supervisor has to notice when the task closes them.
    drop((streams, reporter));
    let Some(pid) = forked else { return Ok(()) };
    if context.stops_at_exec {
        state.debugger.on_forked(pid.as_raw());
    }
    context.mpi.release(task.local);
    state.narrate(|| narration::started(task.global, pid.as_raw()));
    connect(state, task.global, ends, readers);
    state.tasks.add(Task {
        end_ms: 0,
        local: task.local,
        global: task.global,
        pid: pid.as_raw(),
        is_started: false,
        status: None,
        used: Default::default(),
    });
    state.plugins.after_fork(task.local, pid.as_raw()).map_err(|e| StartFailure::of_plugin(state, plan, &e))?;
    if let Some(reports) = reports {
        until_ready(state, plan, &reports).await?;
    }
    debugger::until_stopped(state).await;
    state.on_task_started();
    Ok(())
}

/// Returns when the task has the variables of its login and has opened its files, or has died.
async fn until_ready(state: &StepState, plan: &Plan, reports: &Reports) -> Result<(), StartFailure> {
    if plan.login.is_some() {
        until_logged_in(state, reports).await?;
    }
    match reports.next().await {
        Report::Refused(wait_status, why) => return Err(StartFailure::of_job(wait_status, why)),
        Report::Ready(Some(handle)) => {
            let label =
                plan.label_width.zip(plan.tasks.first()).map(|(width, task)| Label { task: task.global, width });
            state.set_error_file(ErrorFile { handle, user: plan.user.clone(), label });
        }
        Report::Ready(None) | Report::Died => {}
    }
    Ok(())
}

/// The time for which the job is suspended does not count.
async fn until_logged_in(state: &StepState, reports: &Reports) -> Result<(), StartFailure> {
    for _ in 0..LOGIN_S_MAX {
        match timeout(Duration::from_secs(1), reports.next()).await {
            Ok(Report::Refused(wait_status, why)) => return Err(StartFailure::of_job(wait_status, why)),
            Ok(Report::Ready(_) | Report::Died) => return Ok(()),
            Err(_) => state.until_resumed().await,
        }
    }
    Err(StartFailure::of_job(EXIT_CODE_1, LOGIN_FAILED))
}

fn connect(state: &StepState, task: u32, ends: PipeEnds, readers: &mut JoinSet<()>) {
    let mut read = |pipe, is_stderr| {
        readers.spawn_local(state.outputs.reader(state.outbox.clone(), pipe, task, is_stderr));
    };
    // A pipe that cannot be registered is closed, which the task notices.
    if let Some(master) = ends.terminal {
        if let Ok(copy) = master.try_clone() {
            read(copy, false);
        }
        let _ = state.inputs.open(task, master, true);
    }
    if let Some(pipe) = ends.stdout {
        read(pipe, false);
    }
    if let Some(pipe) = ends.stderr {
        read(pipe, true);
    }
    if let Some(pipe) = ends.stdin {
        let _ = state.inputs.open(task, pipe, false);
    }
}

#[cfg(test)]
mod tests {
    use nix::errno::Errno;

    use super::*;

    #[test]
    fn a_node_without_free_processes_returns_the_batch_job_and_is_not_drained() {
        let failure = |errno: Errno| StartFailure::of_node("fork", &errno.into());
        let short = failure(Errno::EAGAIN);
        assert_eq!((&short.drain_reason[..], short.void), ("", true));
        let broken = failure(Errno::EROFS);
        assert_eq!((&broken.drain_reason[..], broken.void), ("Step launch failed: Read-only file system", false));
    }
}
