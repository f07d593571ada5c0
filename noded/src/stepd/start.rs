//! `muster-noded stepd DIR`: the main function of a supervisor, which the node daemon starts in a session of its own.

use muster_proto::durable::StepExit;
use std::fs::{self, OpenOptions};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::OnceLock;

use nix::unistd::chdir;
use prost::Message;
use rustix::stdio::{dup2_stderr, dup2_stdin, dup2_stdout};
use tokio::net::{UnixListener, UnixStream};
use tracing::{error, error_span};

use super::guard::{self, Charge, Role};
use super::idle::StepSource;
use super::lease::Lease;
use super::plan::Plan;
use super::progress;
use super::state::StepState;
use super::{connection, shutdown, supervise, usage};
use crate::containment::cgroup::service;
use crate::containment::{own_step, protect_supervisor};
use crate::spool::nss::PublishedEntries;
use crate::spool::{exit_record, paths};
use crate::step_protocol::messages::{EXIT_CODE_1, Launch};

/// Where this process logs. A guard has no log.
static LOG_FILE: OnceLock<PathBuf> = OnceLock::new();

/// Supervises the step whose launch file is in `dir`. Standard input is the locked lock file, standard output the connection with the
/// node daemon, and standard error the socket on which the supervisor listens. All are inherited. `dir` is absolute. To be called
/// before any thread exists.
pub fn main(dir: &Path) -> ExitCode {
    let source = StepSource::inherit();
    let mut dir = dir.to_owned();
    prepare_log();
    loop {
        let _ = nix::sys::prctl::set_name(own_step::SUPERVISOR_NAME);
        service::leave();
        let (launch, charge) = match read_launch(&dir) {
            Ok(read) => read,
            Err(e) => return logged(&dir, || Err(e)),
        };
        if let Role::Supervisor(lease) = guard::fork_supervisor(charge) {
            drop(source);
            return logged(&dir, || prepare(&dir, launch, lease).and_then(run));
        }
        match source.as_ref().and_then(StepSource::next) {
            Some(next) => dir = next,
            None => return ExitCode::SUCCESS,
        }
    }
}

fn read_launch(dir: &Path) -> io::Result<(Launch, Charge)> {
    let launch = Launch::decode(&fs::read(dir.join(paths::LAUNCH))?[..])?;
    let (lease, page_file) = Lease::of(&launch)?;
    let cgroups = launch.cgroups().cloned();
    Ok((launch, Charge { lease, page_file, cgroups }))
}

fn logged(dir: &Path, work: impl FnOnce() -> io::Result<()>) -> ExitCode {
    let _ = LOG_FILE.set(dir.join(paths::LOG));
    match work() {
        Ok(()) => ExitCode::SUCCESS,
        Err(e) => {
            error!("the supervisor failed: {e}");
            ExitCode::FAILURE
        }
    }
}

/// A guard does this once for all its supervisors. Most of them log nothing, so the file is created with the first line.
fn prepare_log() {
    let open = |path| OpenOptions::new().append(true).create(true).mode(0o600).open(path).ok();
    let log = move || -> Box<dyn io::Write> {
        match LOG_FILE.get().and_then(open) {
            Some(file) => Box::new(file),
            None => Box::new(io::sink()),
        }
    };
    tracing_subscriber::fmt().with_ansi(false).with_writer(log).init();
}

/// The file descriptors from the node daemon.
struct Inheritance {
    launch: Launch,
    lease: Option<Lease>,
    /// Held until this process ends the step or itself.
    lock: fs::File,
    connection: OwnedFd,
    listener: OwnedFd,
}

fn prepare(dir: &Path, mut launch: Launch, lease: Option<Lease>) -> io::Result<Inheritance> {
    if launch.supervises_in_namespace && launch.order.is_some() {
        crate::namespace::enter(&std::mem::take(&mut launch.namespace))?;
    }
    chdir(dir)?;
    lease.iter().try_for_each(|lease| lease.page.keep_from_children())?;
    own_step::create()?;
    protect_supervisor();
    let lock = fs::File::from(rustix::io::fcntl_dupfd_cloexec(rustix::stdio::stdin(), 3)?);
    let connection = rustix::io::fcntl_dupfd_cloexec(rustix::stdio::stdout(), 3)?;
    let listener = rustix::io::fcntl_dupfd_cloexec(rustix::stdio::stderr(), 3)?;
    close_standard_streams()?;
    Ok(Inheritance { launch, lease, lock, connection, listener })
}

fn close_standard_streams() -> io::Result<()> {
    let null = OpenOptions::new().read(true).write(true).open("/dev/null")?;
    dup2_stdin(&null)?;
    dup2_stdout(&null)?;
    dup2_stderr(&null)?;
    Ok(())
}

fn run(inheritance: Inheritance) -> io::Result<()> {
    let _entries = PublishedEntries::of_step(Path::new("."));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let local = tokio::task::LocalSet::new();
    runtime.block_on(local.run_until(supervise(inheritance)))
}

async fn supervise(Inheritance { launch, lease, lock, connection, listener }: Inheritance) -> io::Result<()> {
    let (connection, listener) = (UnixStream::from_std(connection.into())?, UnixListener::from_std(listener.into())?);
    let mut plan = match Plan::of(&launch) {
        Ok(plan) => plan,
        Err(e) => return exit_record::write(Path::new("."), &not_started(e.to_string())),
    };
    let (title, is_batch) = match &plan {
        Some(plan) => (plan.title.clone(), plan.is_batch),
        None => ("extern step".to_owned(), false),
    };
    // This process serves one step, on one thread.
    let _job = launch.facts().map(|facts| error_span!("job", job = %facts.job_text()).entered());
    let state = StepState::new(launch, lease, title, is_batch);
    if let Some((plan, file)) = plan.as_mut().zip(state.progress.file.clone()) {
        plan.environment.insert(progress::VARIABLE.into(), file.into());
        // Python would keep what it prints until some kilobytes have come together.
        plan.environment.entry("PYTHONUNBUFFERED".into()).or_insert_with(|| "1".into());
    }
    let accepting = tokio::task::spawn_local(connection::accept_loop(state.clone(), listener, connection));
    tokio::task::spawn_local(supervise::end_with_lease(state.clone()));
    if plan.is_some() {
        shutdown::watch(state.clone())?;
    }
    if state.launch.sample_s != 0 {
        tokio::task::spawn_local(usage::sample_loop(state.clone()));
    }
    let ran = supervise::run(&state, plan.as_ref()).await;
    supervise::end_all(&state).await;
    state.progress.remove_file();
    ran?;
    // Nothing of the step lives any more. An explicit unlock is needed because the guard shares the lock.
    lock.unlock()?;
    tokio::select! {
        () = supervise::deliver_output(&state) => {}
        () = state.until_shutdown() => {}
    }
    let _ = fs::remove_file(paths::SOCKET);
    accepting.abort();
    Ok(())
}

/// The record of a step that started no task.
fn not_started(error: String) -> StepExit {
    let end_ms = (muster_channel::Platform::real().wall_ms)();
    StepExit { wait_status: EXIT_CODE_1, end_ms, error, empty: true, ..StepExit::default() }
}
