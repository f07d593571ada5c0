//! `muster dev`: a private cluster on this machine, from the installed programs alone. It is for trying Muster and for
//! testing scripts. It never uses the host's own configuration, munge key or units.

mod configuration;
mod daemons;
pub(super) mod folder;
mod options;
pub(super) mod processes;
pub(super) mod progress;
mod reopen;
mod restart;
mod settings;
mod start;

use std::time::Duration;

use nix::libc;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::timeout;

pub(super) use self::configuration::reserve_port;
use self::folder::Folder;
use self::options::Options;
pub(super) use self::options::SUBCOMMANDS;
use self::processes::{Processes, Programs};
use super::command_line::Arguments;
use super::{REPORTER, print, told};
use crate::connect::{block_on, os_error};

/// Time for cancelled jobs to end. Then they are killed.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(5);

fn run(arguments: &Arguments<'_>) -> u8 {
    Options::read(arguments).and_then(|options| block_on(run_cluster(&options))).map_or_else(|why| told(&why), |()| 0)
}

async fn run_cluster(options: &Options) -> Result<(), String> {
    processes::find_munged()?;
    let programs = Programs::find()?;
    let stop = stop_signal()?;
    let folder = Folder::create(options.folder.as_deref())?;
    if reopen::has_cluster(folder.path()) {
        reopen::check(options, &folder)?;
    } else if let Err(why) = configuration::check(options, folder.path()) {
        folder.remove_if_temporary()?;
        return Err(why);
    }
    let mut processes = Processes::new(programs, folder.path())?;
    let served = serve(options, &folder, &mut processes, stop).await;
    processes.kill_all();
    served.map_err(|why| format!("{why}\nthe logs are in {}", folder.path().join("log").display()))?;
    folder.remove_if_temporary()
}

/// Starts the cluster, and returns when it is told to stop.
async fn serve(
    options: &Options,
    folder: &Folder,
    processes: &mut Processes,
    stop: impl Future<Output = ()>,
) -> Result<(), String> {
    tokio::pin!(stop);
    let progress = processes.progress.clone();
    tokio::select! {
        started = progress.watch(start_or_reopen(options, folder, processes)) => started?,
        () = &mut stop => return Ok(()),
    }
    let listeners = folder.clusters().into_iter().map(restart::listen).collect::<Result<Vec<_>, _>>()?;
    let dir = folder.path().display();
    REPORTER.info("the cluster is ready, and runs until Ctrl-C. To use it, run this line in another shell:");
    print(&format!("export SLURM_CONF={dir}/slurm.conf PATH={dir}/bin:\"$PATH\"\n"));
    tokio::select! {
        failed = supervise(&listeners, processes) => failed?,
        () = &mut stop => {}
    }
    processes.turn_to(folder.path());
    // Without this, an `srun` or `salloc` in another shell would go on waiting for the cluster.
    let _killed_anyway = timeout(CANCEL_TIMEOUT, cancel_jobs(processes)).await;
    Ok(())
}

async fn start_or_reopen(options: &Options, folder: &Folder, processes: &mut Processes) -> Result<(), String> {
    if reopen::has_cluster(folder.path()) {
        reopen::start(folder, processes).await
    } else {
        start::start(options, folder, processes).await
    }
}

/// Reports the daemons that end, and restarts those that the user names. Returns only with an error.
async fn supervise(listeners: &[restart::Listener], processes: &mut Processes) -> Result<(), String> {
    loop {
        tokio::select! {
            // Users kill daemons to see what the others do then.
            ended = processes.next_exit() => REPORTER.error(&ended.ok_or("all daemons have ended")?),
            request = restart::accept(listeners) => request?.serve(processes).await,
        }
    }
}

async fn cancel_jobs(processes: &mut Processes) -> Result<(), String> {
    processes.run(&["scancel", "-M", "all", "--me"]).await?;
    processes.wait_for(&["squeue", "-M", "all", "-h"], str::is_empty).await
}

/// Whether this process runs under `nohup`.
pub(super) fn is_hangup_ignored() -> bool {
    // SAFETY: zeros are a valid `sigaction`, and without a new action the call only fills it.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        libc::sigaction(libc::SIGHUP, std::ptr::null(), &raw mut action);
        action.sa_sigaction == libc::SIG_IGN
    }
}

/// Catches the signals from now on. The future is ready when the first one has arrived.
pub(super) fn stop_signal() -> Result<impl Future<Output = ()>, String> {
    let catch = |kind| signal(kind).map_err(|error| format!("cannot catch signals: {}", os_error(&error)));
    let mut interrupt = catch(SignalKind::interrupt())?;
    let mut terminate = catch(SignalKind::terminate())?;
    let mut hangup = if is_hangup_ignored() { None } else { Some(catch(SignalKind::hangup())?) };
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            Some(()) = async { hangup.as_mut()?.recv().await } => {}
        }
    })
}
