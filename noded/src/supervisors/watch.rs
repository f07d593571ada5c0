//! One supervisor from its start to the end of its step.
//!
//! May wait: it runs on the spool's thread.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::Duration;

use muster_dialect::exit_code::{ExitCode, OUT_OF_MEMORY};
use muster_dialect::step::StepId;
use muster_model::agent::{Input, StepKey};
use muster_proto::durable::StepExit;
use rustix::net::{AddressFamily, SocketFlags, SocketType, socketpair};
use tokio::io::BufReader;
use tokio::net::UnixStream;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use tracing::{debug, info, warn};

use super::context::Context;
use super::idle_guards::GuardKind;
use super::{cleanup, outer_job, spawn};
use crate::containment::orphaned_steps;
use crate::host::own_program::ProgramFile;
use crate::host::{launch_error, own_program, shortage};
use crate::spool::room::{self, ShareExceeded};
use crate::spool::step_socket::{self, ANSWER_MAX};
use crate::spool::{exit_record, nss, step_directory};
use crate::step_protocol::messages::{EXIT_CODE_1, FromStep, Launch, ToStep, from_step, to_step};
use crate::step_protocol::{read_frame, write_frame};

/// Between two looks at a supervisor that cannot be reached.
const LOOK_AGAIN: Duration = Duration::from_millis(50);
/// How long an attach waits for a supervisor that is being started, and between two tries.
const ATTACH_MAX: Duration = Duration::from_secs(30);
const ATTACH_RETRY_FIRST: Duration = Duration::from_millis(5);
/// Longest pause between two tries to reach a supervisor.
const ATTACH_RETRY_MAX: Duration = Duration::from_millis(250);

/// The orders for one step.
struct Orders {
    waiting: mpsc::Receiver<ToStep>,
    /// One of those that were taken sends SIGKILL or SIGTERM.
    has_signalled: bool,
    /// One of them ends the step because this node has failed.
    has_node_failed: bool,
}

impl Orders {
    async fn next(&mut self) -> Option<ToStep> {
        let order = self.waiting.recv().await?;
        self.has_signalled |= outer_job::is_deadly(&order);
        self.has_node_failed |= matches!(&order.body, Some(to_step::Body::End(end)) if end.is_failure_of_node());
        Some(order)
    }
}

/// Starts the supervisor if there is something to launch, and reports until the step has ended. `starting` is dropped when the
/// start is over.
pub(super) async fn watch(
    context: &Context,
    step: StepKey,
    launch: Option<Launch>,
    starting: tokio::sync::watch::Receiver<()>,
    orders: mpsc::Receiver<ToStep>,
) {
    let started = match launch {
        None => Ok(None),
        Some(launch) => start(context, step, &launch).await.map(Some),
    };
    drop(starting);
    let mut orders = Orders { waiting: orders, has_signalled: false, has_node_failed: false };
    let exit = match started {
        Ok(connection) => until_exit(context, step, connection, &mut orders).await,
        // Without a directory nothing was started, so there is nothing to search for.
        Err(failure) => {
            StepExit { empty: matches!(context.directory(step).try_exists(), Ok(false)), ..failure.exit(step) }
        }
    };
    info!("the step ended {}", how_it_ended(exit.wait_status));
    if exit.error.contains("spank: ") {
        warn!("{}", exit.error.escape_debug());
    }
    context.leases.on_exit(step, &exit);
    context.stored_lease.on_exit(step);
    context.stored_lease.write_lease_file(&context.spool);
    if !orders.has_signalled && !exit.void {
        outer_job::delay_exit(exit.wait_status).await;
    }
    let is_empty = exit.empty;
    // A process that writes a file for the job belongs to the job.
    let exit = StepExit { empty: is_empty && context.writers.of(step.attempt).is_empty(), ..exit };
    context.report(Input::StepExited { step, exit }).await;
    if is_empty {
        step_directory::shrink(&context.spool, step);
    }
}

fn how_it_ended(wait_status: u32) -> String {
    match ExitCode::from_wait_status(wait_status.cast_signed()) {
        _ if wait_status == OUT_OF_MEMORY => "because it ran out of memory".to_owned(),
        ExitCode { code, signal: 0 } => format!("with exit code {code}"),
        ExitCode { signal, .. } => format!("with signal {signal}"),
    }
}

/// How the step ended: by its supervisor, by its exit record, or by the absence of both.
async fn until_exit(
    context: &Context,
    step: StepKey,
    mut connection: Option<UnixStream>,
    orders: &mut Orders,
) -> StepExit {
    let dir = context.directory(step);
    let mut unreachable_since = None;
    loop {
        let stream = match connection.take() {
            Some(stream) => Ok(stream),
            None => step_socket::connect(&dir).await,
        };
        match stream {
            // That says nothing about the supervisor.
            Err(e) if shortage::is_shortage(&e) => {}
            Err(_) => _ = unreachable_since.get_or_insert_with(Instant::now),
            Ok(stream) => {
                unreachable_since = None;
                if let Some(exit) = exchange(context, step, stream, orders).await {
                    return exit;
                }
            }
        }
        let is_unreachable = unreachable_since.is_some_and(|since| since.elapsed() > ANSWER_MAX);
        let is_lost = !step_directory::is_locked(&dir) || is_unreachable;
        // Read after that check, because a supervisor writes its record just before it ends.
        let may_have_record = match exit_record::try_read(&dir) {
            Ok(Some(record)) => return record,
            Ok(None) => false,
            Err(e) => {
                shortage::is_shortage(&e) || unreachable_since.is_none_or(|at| at.elapsed() < context.kill_timeout())
            }
        };
        if is_lost && !may_have_record {
            warn!("the supervisor was killed; ending the processes that it left");
            cleanup::end_step(context, step).await;
            let error = "the step's supervisor was killed".to_owned();
            return StepExit { wait_status: 9, error, void: orders.has_node_failed, ..StepExit::default() };
        }
        sleep(LOOK_AGAIN).await;
    }
}

#[derive(Default)]
struct LaunchError {
    why: String,
    /// Empty if the node is not at fault.
    drain_reason: String,
    is_shortage: bool,
}

impl LaunchError {
    fn exit(self, step: StepKey) -> StepExit {
        warn!("the step could not be started: {}", self.why);
        let error = format!("the step's supervisor could not be started: {}", self.why);
        // A batch job may run elsewhere.
        let void = self.is_shortage && step.step == StepId::BATCH.0;
        let (wait_status, drain_reason) = (EXIT_CODE_1, self.drain_reason);
        StepExit { wait_status, error, drain_reason, void, ..StepExit::default() }
    }
}

impl From<io::Error> for LaunchError {
    /// A supervisor needs nothing but what belongs to the node: spool, processes and program.
    fn from(e: io::Error) -> Self {
        let (drain_reason, is_shortage) = (launch_error::drain_reason(&e), shortage::is_shortage(&e));
        Self { why: e.to_string(), drain_reason, is_shortage }
    }
}

/// Starts the supervisor. The stream keeps what is sent before the supervisor listens.
async fn start(context: &Context, step: StepKey, launch: &Launch) -> Result<UnixStream, LaunchError> {
    if let Some(job) = launch.order.as_ref().and_then(|order| order.job.as_ref()) {
        let own = rustix::process::geteuid().as_raw();
        if own != 0 && own != job.identity.uid {
            let why = format!("this node runs as uid {own} and cannot run jobs of uid {}", job.identity.uid);
            return Err(LaunchError { why, ..LaunchError::default() });
        }
    }
    let unconfined = |why: String| LaunchError { drain_reason: why.clone(), why, is_shortage: false };
    context.settings().confinement.check().map_err(unconfined)?;
    // This fault ends by itself, so the node is not drained.
    let unanswered = |e: io::Error| LaunchError { why: e.to_string(), drain_reason: String::new(), is_shortage: true };
    let program =
        own_program::answers(&context.settings().program, shortage::START_WAIT_MAX).await.map_err(unanswered)?;
    let no_room = |e: ShareExceeded| LaunchError { why: e.to_string(), ..LaunchError::default() };
    context.shares.take(&context.spool, step, launch).map_err(no_room)?;
    let dir = context.directory(step);
    let started = shortage::retry(shortage::START_WAIT_MAX, || {
        room::check_for(&context.spool, launch)?;
        start_in(context, &dir, launch, program).inspect_err(|e| {
            // Otherwise the next try would find the directory of this one.
            if e.kind() != io::ErrorKind::AlreadyExists {
                let _ = fs::remove_dir_all(&dir);
            }
        })
    });
    let (connection, guard) = started.await.inspect_err(|_| context.shares.give_back(step))?;
    context.leases.add(step, guard, launch.lease_until_ms != 0);
    Ok(connection)
}

/// Returns the connection with the supervisor, and the pid of its guard.
fn start_in(
    context: &Context,
    dir: &Path,
    launch: &Launch,
    program: Option<ProgramFile>,
) -> io::Result<(UnixStream, i32)> {
    let lock: File = step_directory::create(dir, launch)?;
    if context.settings().enables_nss {
        nss::write_entries(dir, launch)?;
    }
    // Reserves room for the pid. A full disk must be noticed before the supervisor runs.
    lock.write_all_at(b" ", 0)?;
    let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
    let (own, its) = socketpair(AddressFamily::UNIX, SocketType::STREAM, flags, None)?;
    let own = UnixStream::from_std(own.into())?;
    let listener = step_socket::listen(dir)?;
    // If the spool has hung since the order, the lease in the launch file is outdated.
    context.stored_lease.write_lease_file(&context.spool);
    let kind = GuardKind { settings: context.settings(), program, user: launch.user() };
    let streams = [lock.as_fd(), its.as_fd(), listener.as_fd()];
    let pid = spawn::supervisor(&context.idle_guards, kind, launch, dir, streams)?;
    // It is the session of the tasks too, and identifies them if the supervisor is killed. The step runs in any case.
    if let Err(e) = lock.write_all_at(pid.to_string().as_bytes(), 0) {
        warn!("{}: cannot write the pid of the supervisor: {e}", dir.display());
    }
    Ok((own, pid))
}

/// Passes orders on and reports, until the supervisor tells the step's exit. `None` if the connection ends before.
async fn exchange(context: &Context, step: StepKey, stream: UnixStream, orders: &mut Orders) -> Option<StepExit> {
    let (mut reader, mut writer) = tokio::io::split(BufReader::new(stream));
    if write_frame(&mut writer, &ToStep { body: Some(to_step::Body::Watch(true)) }).await.is_err() {
        return None;
    }
    // Frames are read in a task of their own: an order that interrupts a read would lose the position in the stream.
    let (frames, mut incoming) = mpsc::channel(16);
    let reading = muster_channel::spawn(async move {
        while let Ok(Some(frame)) = read_frame::<FromStep>(&mut reader).await {
            if frames.send(frame).await.is_err() {
                return;
            }
        }
    });
    let exit = loop {
        tokio::select! {
            frame = incoming.recv() => match frame.map(|frame| frame.body) {
                None => break None,
                Some(Some(from_step::Body::Started(_))) => {
                    debug!(target: "flag::Steps", "Steps: its tasks have started");
                    context.report(Input::StepStarted { step }).await;
                }
                Some(Some(from_step::Body::Exited(record))) => break Some(record),
                Some(_) => {}
            },
            Some(order) = orders.next() => {
                // If the supervisor hangs and its buffer is full, `kill_if_hung` ends this write.
                if write_frame(&mut writer, &order).await.is_err() {
                    break None;
                }
            }
        }
    };
    reading.abort();
    exit
}

/// Call this after the supervisor was ordered to kill its step. If it does not answer, it is killed
/// itself, and its guard ends the step.
pub(super) async fn kill_if_hung(dir: &Path) {
    let until = Instant::now() + ANSWER_MAX;
    while step_directory::is_locked(dir) && exit_record::read(dir).is_none() {
        if step_socket::list_pids(dir).await.is_ok() {
            return;
        }
        if Instant::now() >= until {
            return orphaned_steps::kill(dir);
        }
        sleep(LOOK_AGAIN).await;
    }
}

/// Connects, and waits for a supervisor that is being started. `is_watched` tells whether the step has not ended yet.
pub(super) async fn attach(dir: &Path, is_watched: impl Fn() -> bool) -> io::Result<UnixStream> {
    let until = Instant::now() + ATTACH_MAX;
    let mut pause = ATTACH_RETRY_FIRST;
    loop {
        match step_socket::connect(dir).await {
            Ok(stream) => return Ok(stream),
            Err(e) if Instant::now() >= until || !is_watched() || exit_record::read(dir).is_some() => return Err(e),
            Err(_) => sleep(pause).await,
        }
        pause = (pause * 2).min(ATTACH_RETRY_MAX);
    }
}
