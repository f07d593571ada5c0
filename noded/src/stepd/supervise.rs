//! The life of a step on this node: wait for srun, start the tasks, wait for them, clean up, write the exit record, deliver the output.

use std::io;
use std::path::Path;
use std::pin::pin;
use std::rc::Rc;

use muster_dialect::step::EXTERN_PLUGIN_FAILED;
use muster_proto::durable::{EndCause, StepExit};
use muster_proto::wire::from_tasks;
use nix::errno::Errno;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::JoinSet;
use tokio::time::{Duration, Instant, sleep, sleep_until, timeout};
use tracing::{debug, error, warn};

use super::launch::{self, StartFailure};
use super::plan::{Plan, TaskEnd};
use super::state::{Stage, StepState};
use super::task::child::TaskContext;
use super::task::enclosure::Enclosure;
use super::task::labels::Labels;
use super::task::mpi_access::MpiAccess;
use super::{cpu_frequency, epilog, freeze, mpi, pam, usage};
use crate::containment::own_step;
use crate::spool::exit_record;
use crate::step_protocol::messages::{EXIT_CODE_1, End, KILLED_LATE};

/// If srun accepts nothing for so long after the end of the tasks, the rest of the output is dropped. Labelled files have
/// this time in all, once the step is being ended.
const DRAIN: Duration = Duration::from_secs(10);
/// For writing the notice into the job's error file, which may be on a file system that hangs.
const NOTICE_MAX: Duration = Duration::from_secs(5);
/// For an srun that runs a prolog or copies the program before it attaches.
const LATE_ATTACH_MAX: Duration = Duration::from_secs(1_200);
/// For what outlives a batch script that was ended: an srun still writes the last output of its step into the job's log.
const LAST_WORDS: Duration = Duration::from_secs(2);
/// For killing what tasks leave behind. A process that cannot be killed delays the exit no longer than this.
const CLEANUP: Duration = Duration::from_secs(2);
/// Between two rounds of SIGKILL at the end of the lease. The next round also kills what was forked during this one.
const KILL_AGAIN: Duration = Duration::from_millis(50);
/// Between TERM and KILL when the supervisor itself decides to end the step.
const OWN_KILL_WAIT_S: u32 = 30;

/// Runs the step to its end. When this returns, the exit record is written, but some processes may still be left.
pub(super) async fn run(state: &Rc<StepState>, plan: Option<&Plan>) -> io::Result<()> {
    let record = match plan {
        None => run_extern(state).await,
        Some(plan) => run_tasks(state, plan).await?,
    };
    // Before the record: the node daemon kills a supervisor that hangs only while there is none.
    state.plugins.finish();
    let void = record.void || state.is_ended_by_lease.get() || state.is_shutting_down();
    let record =
        StepExit { empty: !state.reap(), void, killed_ms: state.killed_ms(), usage: usage::at_end(state), ..record };
    let has_several_tasks = state.launch.spec().is_some_and(|spec| spec.ntasks > 1);
    let first_failure = state.tasks.first_failure().filter(|_| has_several_tasks).map(Box::new);
    let record = StepExit { error: late_kill(state).unwrap_or(record.error), first_failure, ..record };
    if !record.drain_reason.is_empty() {
        report_node_failure(state, record).await;
        return Ok(());
    }
    let (limit, pause) = (exit_record::RETRY_MAX, exit_record::RETRY_AFTER);
    exit_record::write_with_retries(Path::new("."), &record, limit, pause).await?;
    debug!("{} ended with status {:#x} {}", state.title, record.wait_status, record.error);
    if !state.is_shutting_down() {
        state.outbox.push(from_tasks::Body::Over(record.clone()));
    }
    state.stage.send_replace(Stage::Exited(record));
    Ok(())
}

async fn run_extern(state: &Rc<StepState>) -> StepExit {
    state.hold_job_cgroups();
    if let Err(e) = state.plugins.start(&state.launch, None) {
        return exit(EXIT_CODE_1, &format!("{EXTERN_PLUGIN_FAILED}: {e}"));
    }
    state.stage.send_replace(Stage::Started);
    wait_for_end(state).await;
    if !state.logins().is_empty() {
        let _ = timeout(CLEANUP, kill_all(state)).await;
    }
    state.display.close(state).await;
    exit(0, "")
}

/// Freezes or ends the step when the node's lease ends. Kills until the step has exited, even if it was already being ended.
pub(super) async fn end_with_lease(state: Rc<StepState>) {
    let Some(lease) = &state.lease else { return };
    lease.until_ended().await;
    while freeze::outlast(&state, lease).await {
        lease.until_ended().await;
    }
    let has_exited = || matches!(*state.stage.borrow(), Stage::Exited(_));
    if has_exited() {
        return;
    }
    state.end(End { cause: EndCause::NodeFail as i32, kill_wait_s: 0, whole: true, at_once: true });
    // After the kill, because the log is in the spool.
    error!("{}: the node's lease has ended: killing everything", state.title);
    while !has_exited() {
        state.kill();
        sleep(KILL_AGAIN).await;
    }
}

/// The error of a step whose tasks may have run beside the next attempt of their job.
fn late_kill(state: &StepState) -> Option<String> {
    let had_tasks = state.is_ended_by_lease.get() && !state.tasks.is_empty();
    let late_ms = state.lease.as_ref().filter(|_| had_tasks)?.outlived_ms()?;
    Some(format!("{KILLED_LATE}: job {} was killed {} s late", state.launch.job_id(), late_ms / 1_000))
}

/// No task was run because the node failed. Reported to the node daemon first, because the exit
/// record may fail for the same reason.
async fn report_node_failure(state: &StepState, record: StepExit) {
    state.stage.send_replace(Stage::Exited(record.clone()));
    let (limit, pause) = (exit_record::COPY_RETRY_MAX, exit_record::RETRY_AFTER);
    if let Err(e) = exit_record::write_with_retries(Path::new("."), &record, limit, pause).await {
        warn!("{}: cannot write the exit record; the node daemon was told of the exit: {e}", state.title);
    }
}

/// Returns when nothing of the step lives, however long that takes. Logs processes that cannot be killed.
pub(super) async fn end_all(state: &Rc<StepState>) {
    let limit = Duration::from_secs(u64::from(state.launch.unkillable_s.max(1)));
    let killing = kill_all(state);
    tokio::pin!(killing);
    if timeout(limit, &mut killing).await.is_err() {
        for process in own_step::members() {
            error!("Kill task failed: {}", process.describe());
        }
        killing.await;
    }
    state.launch.cgroups().inspect(|cgroups| cgroups.remove());
}

async fn kill_all(state: &Rc<StepState>) {
    let reap = || {
        state.launch.cgroups().inspect(|cgroups| cgroups.kill());
        state.logins().iter().for_each(|process| process.signal(nix::libc::SIGKILL));
        state.reap()
    };
    own_step::kill_all(reap).await;
}

/// Keeps the last output until srun has all of it, or does not come back.
pub(super) async fn deliver_output(state: &Rc<StepState>) {
    let resume = Duration::from_millis(state.launch.resume_wait_ms);
    state.srun_awaited_at.set(Instant::now());
    let attached = state.launch.order.as_ref().and_then(|order| order.spec.as_ref()).is_some_and(|spec| spec.attached);
    while attached && !state.outbox.is_empty() && state.srun_awaited_at.get().elapsed() < 2 * resume {
        let (changed, room) = (state.owner_changed.notified(), state.outbox.room.notified());
        if state.outbox.is_empty() || is_owner_lost(state, resume) {
            return;
        }
        tokio::select! {
            () = changed => {}
            () = room => {}
            () = sleep(resume / 4) => {}
        }
    }
}

fn is_owner_lost(state: &StepState, resume: Duration) -> bool {
    state.owner.get() == 0 && state.owner_lost.get().is_none_or(|since| since.elapsed() >= resume)
}

async fn wait_for_end(state: &StepState) {
    loop {
        let ordered = state.end_ordered.notified();
        if state.is_ending.get() {
            return;
        }
        ordered.await;
    }
}

/// The record of a step that ends now.
fn exit(wait_status: u32, error: &str) -> StepExit {
    StepExit {
        wait_status,
        end_ms: (muster_channel::Platform::real().wall_ms)(),
        error: error.into(),
        ..StepExit::default()
    }
}

async fn run_tasks(state: &Rc<StepState>, plan: &Plan) -> io::Result<StepExit> {
    if plan.attached
        && let Some(record) = wait_for_srun(state).await
    {
        return Ok(record);
    }
    state.until_resumed().await;
    if state.is_ending.get() {
        return Ok(exit(state.status_without_tasks(), ""));
    }
    if state.is_past_lease() {
        return Ok(StepExit { void: true, ..exit(state.status_without_tasks(), "") });
    }
    let mut children = signal(SignalKind::child())?;
    let launch = &state.launch;
    let enclosure = match Enclosure::of(launch, plan.tasks.len()) {
        Ok(enclosure) => enclosure,
        Err((wait_status, why)) => return Ok(exit(wait_status, &why)),
    };
    let session = match pam::Session::of(launch) {
        Ok(session) => session,
        Err(why) => return Ok(not_started(state, StartFailure::of_pam(plan, &why)).await),
    };
    // A container's runtime, or the process that waits for children, would be in the way of the debugger.
    let is_plain = enclosure.container.is_none() && plan.task_end == TaskEnd::WithProgram;
    let mut context = TaskContext {
        plan,
        stops_at_exec: state.debugger.stops_tasks.get() && is_plain,
        enclosure,
        node_name: &launch.node_name,
        task_prolog: &launch.task_prolog,
        mpi: MpiAccess::default(),
        plugins: &state.plugins,
        session: session.as_ref(),
        labels: plan.label_width.map(|width| start_labels(state, plan, width)).transpose()?,
    };
    let _frequencies = cpu_frequency::set(state);
    let ran = start_and_wait(state, &context, &mut children).await;
    mpi::finish(state, &context).await;
    let readers = match ran {
        Ok(readers) => readers,
        Err(failure) => return Ok(not_started(state, failure).await),
    };
    if let Some(labels) = context.labels.take() {
        finish_labels(state, labels).await;
    }
    // A shell ends at the SIGTERM of a shutdown, while its program still saves its state. systemd limits this wait.
    tokio::select! {
        biased;
        () = state.while_shutting_down() => {}
        () = until_none_lives(state, &mut children) => {}
    }
    state.report_oom_kills(plan.tasks.len());
    epilog::remove_containers(state, &context, &mut children).await;
    epilog::run_all(state, &context, &mut children).await;
    let _ = timeout(NOTICE_MAX, until_notice_written(state, &mut children)).await;
    if state.is_batch && state.is_ending.get() {
        let _ = timeout(LAST_WORDS, until_none_lives(state, &mut children)).await;
    }
    // Processes that the tasks leave behind end with the step.
    let _ = timeout(CLEANUP, kill_all(state)).await;
    drain(state, readers).await;
    Ok(exit(state.wait_status(), ""))
}

fn start_labels(state: &Rc<StepState>, plan: &Plan, width: usize) -> io::Result<Labels> {
    let state = state.clone();
    let on_failure = move |errno: Errno| {
        state.report_lost_output(&format!("labelled output is lost: cannot write its file: {}", errno.desc()));
    };
    Labels::new(width, plan.is_unbuffered, on_failure)
}

/// A slow file holds the step until that is ended, as it holds a task without labels.
async fn finish_labels(state: &StepState, labels: Labels) {
    let deadline = async {
        wait_for_end(state).await;
        sleep(DRAIN).await;
    };
    let is_complete = tokio::select! {
        is_complete = labels.finish() => is_complete,
        () = deadline => false,
    };
    if !is_complete {
        state.report_lost_output("the end of the labelled output may not have reached its files");
    }
}

/// Kills what was started before the failure, and returns the step's record.
async fn not_started(state: &Rc<StepState>, failure: StartFailure) -> StepExit {
    warn!("{}: {}", state.title, failure.why);
    let _ = timeout(CLEANUP, kill_all(state)).await;
    failure.exit()
}

/// Starts the tasks, and returns when none lives or one cannot be killed. While a task waits for its files, the step can still be ended
/// and other tasks are reaped.
async fn start_and_wait(
    state: &Rc<StepState>,
    context: &TaskContext<'_>,
    children: &mut Signal,
) -> Result<JoinSet<()>, StartFailure> {
    let resume = Duration::from_millis(state.launch.resume_wait_ms);
    let mut starting = pin!(launch::start_tasks(state, context));
    let mut readers = None;
    while state.reap_tasks() || readers.is_none() {
        let (changed, ordered) = (state.owner_changed.notified(), state.end_ordered.notified());
        let lost_at = state.owner_lost.get().filter(|_| state.watchers.get() != 0).map(|since| since + resume);
        let is_lost = context.plan.attached && lost_at.is_some() && !state.is_ending.get() && !state.is_suspended();
        let give_up_at = state.give_up_at();
        tokio::select! {
            started = &mut starting, if readers.is_none() => {
                readers = Some(started?);
                state.stage.send_replace(Stage::Started);
            }
            _ = children.recv() => {}
            () = changed => {}
            () = ordered => {}
            () = sleep_until(lost_at.unwrap_or_else(Instant::now)), if is_lost => {
                warn!("{}: srun has disconnected and did not come back", state.title);
                let cause = EndCause::Cancelled as i32;
                state.end(End { cause, kill_wait_s: OWN_KILL_WAIT_S, whole: false, at_once: false });
            }
            () = sleep_until(give_up_at.unwrap_or_else(Instant::now)), if give_up_at.is_some() => {
                error!("{}: a task still lives after SIGKILL: no longer waiting for it", state.title);
                break;
            }
        }
    }
    Ok(readers.unwrap_or_default())
}

async fn until_notice_written(state: &Rc<StepState>, children: &mut Signal) {
    while state.reap() && state.is_writing_notice() {
        children.recv().await;
    }
}

async fn until_none_lives(state: &Rc<StepState>, children: &mut Signal) {
    while state.reap() && state.killed_ms() == 0 {
        children.recv().await;
    }
}

/// Reads what is left in the tasks' pipes, for as long as srun accepts it. A pipe that does not end belongs to a process that cannot be
/// killed. Afterwards no reader holds the exit of a task.
async fn drain(state: &StepState, mut readers: JoinSet<()>) {
    loop {
        let first = state.outbox.first_seq();
        let all = async { while readers.join_next().await.is_some() {} };
        let is_read = timeout(DRAIN, all).await.is_ok();
        if is_read || state.is_ending.get() || state.outbox.first_seq() == first {
            return readers.shutdown().await;
        }
    }
}

/// Returns `None` once srun is attached, else how the step ends without it.
async fn wait_for_srun(state: &Rc<StepState>) -> Option<StepExit> {
    let is_late = state.launch.spec().is_some_and(|spec| spec.attaches_late);
    let wait = if is_late { LATE_ATTACH_MAX } else { Duration::from_millis(state.launch.attach_wait_ms) };
    let mut until = Instant::now() + wait;
    loop {
        if state.is_suspended() {
            state.until_resumed().await;
            until = Instant::now() + wait;
        }
        let (changed, ordered) = (state.owner_changed.notified(), state.end_ordered.notified());
        if state.owner.get() != 0 {
            return None;
        }
        if state.is_ending.get() {
            return Some(exit(state.status_without_tasks(), ""));
        }
        tokio::select! {
            () = changed => {}
            () = ordered => {}
            () = sleep_until(until) => return Some(exit(EXIT_CODE_1, "srun did not attach to the step")),
        }
    }
}
