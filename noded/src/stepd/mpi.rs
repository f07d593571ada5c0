//! Starts and ends the MPI server of the step on this node. It is a child with the user's rights
//! (docs/internals/steps.md#wide-steps-and-mpi).

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::rc::Rc;
use std::time::Duration;

use muster_dialect::mpi::MpiType;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe;
use tokio::time::timeout;
use tracing::warn;

use super::pmix_directory;
use super::state::StepState;
use super::stdio::exchange::Exchange;
use super::task::child::{TaskContext, fork_child};
use super::task::opening::close_others;
use crate::mpi_server::{self, Interface, Server};
use crate::step_protocol::confinement::PmixSettings;
use crate::step_protocol::messages::Launch;

/// For the start of the MPI server, which waits for the first message of srun.
const SERVER_START_MAX: Duration = Duration::from_secs(120);
/// For the end of the MPI server, and again for the removal of its files.
const SERVER_END_MAX: Duration = Duration::from_secs(2);
/// The variables that the MPI server gives to one task, bytes. PMIx needs about 1 KiB.
const TASK_VARIABLES_BYTES_MAX: u64 = 16 * 1024;

/// Returns when the tasks can be started. The error says why they cannot.
pub(super) async fn start(state: &StepState, context: &TaskContext<'_>) -> Result<(), String> {
    let (Some(exchange), Some(spec)) = (&state.exchange, state.launch.spec()) else { return Ok(()) };
    let started = timeout(SERVER_START_MAX, start_server(exchange, &spec.mpi, &state.launch, context)).await;
    match started.unwrap_or_else(|late| Err(late.into())) {
        Err(_) if state.is_ending.get() => {}
        // A single task needs no MPI server. Several tasks would each run as rank 0 of 1, and give a wrong result.
        Err(e) if spec.mpi_is_default && spec.ntasks <= 1 && spec.het.is_none() => {
            exchange.report_end(e.to_string());
            warn!("{}: runs without mpi/{}: {e}", state.title, spec.mpi);
            state.narrate(|| format!("running without mpi/{}: {e}", spec.mpi));
        }
        Err(e) => return Err(format!("mpi/{}: {e}. A program without MPI runs with --mpi=none", spec.mpi)),
        Ok(()) => state.narrate(|| format!("mpi/{} is ready", spec.mpi)),
    }
    Ok(())
}

/// The tasks have ended: lets the server end, and removes its files, also if it was killed.
pub(super) async fn finish(state: &StepState, context: &TaskContext<'_>) {
    let Some(exchange) = &state.exchange else { return };
    let _ = timeout(SERVER_END_MAX, exchange.close()).await;
    let _ = timeout(SERVER_END_MAX, pmix_directory::remove(&state.launch, context)).await;
}

async fn start_server(
    exchange: &Rc<Exchange>,
    name: &str,
    launch: &Launch,
    context: &TaskContext<'_>,
) -> io::Result<()> {
    let plan = context.plan;
    let (interface, sockets) = interface(name, launch, context).await?;
    let ((input, to_server), (from_server, output), (reported, report)) = (io::pipe()?, io::pipe()?, io::pipe()?);
    // Without this copy, srun could learn of the end of a server before the caller has reported the cause.
    let _kept_open = output.try_clone()?;
    let ranks = plan.tasks.iter().map(|task| task.global).collect();
    let server = Server { interface, ranks, input, output, report };
    // The supervisor's copies of the server's descriptors are closed with the closure.
    fork_child(true, move || {
        close_others(server.descriptors());
        // Its memory counts for the step.
        let is_enclosed = plan.tasks.first().is_some_and(|first| context.enclosure.enter(first).is_ok());
        i32::from(!is_enclosed || plan.user.take_identity().is_err() || server.run(&plan.environment).is_err())
    })?;
    exchange.open(to_server.into(), from_server.into())?;
    let report = read_to_end(reported, TASK_VARIABLES_BYTES_MAX * plan.tasks.len() as u64).await?;
    let mut sockets = sockets.into_iter().map(OwnedFd::from);
    for variables in mpi_server::read_report(&report, plan.tasks.len())? {
        context.mpi.add(variables, sockets.next());
    }
    Ok(())
}

/// What the server needs, and the tasks' ends of their sockets.
async fn interface(name: &str, launch: &Launch, context: &TaskContext<'_>) -> io::Result<(Interface, Vec<UnixStream>)> {
    match MpiType::parse(name) {
        Some(MpiType::Pmi2) => {
            let (of_server, of_tasks) =
                context.plan.tasks.iter().map(|_| UnixStream::pair()).collect::<io::Result<_>>()?;
            Ok((Interface::Pmi(of_server), of_tasks))
        }
        Some(MpiType::Pmix) => {
            let directory = pmix_directory::create(launch, context).await?;
            Ok((Interface::Pmix(directory, settings(launch).cloned().unwrap_or_default()), Vec::new()))
        }
        Some(MpiType::None) | None => Err(io::Error::other("this type is not supported")),
    }
}

pub(super) fn settings(launch: &Launch) -> Option<&PmixSettings> {
    launch.confinement.as_ref()?.pmix.as_ref()
}

pub(super) async fn read_to_end(pipe: io::PipeReader, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    pipe::Receiver::from_owned_fd(pipe.into())?.take(bytes_max).read_to_end(&mut bytes).await?;
    Ok(bytes)
}
