//! The process that starts the private cluster, runs COMMAND, and decides when both end.

use std::io::{ErrorKind, stdin};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rustix::termios::{OptionalActions, tcgetattr, tcgetpgrp, tcsetattr};
use tokio::process::Child;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::super::command_line::Arguments;
use super::super::dev::processes::Processes;
use super::super::dev::progress::Progress;
use super::super::dev::stop_signal;
use super::super::{REPORTER, told};
use super::environment::inner_command;
use super::folder::Folder;
use super::guard::run_guarded;
use super::lost_nodes::{Departure, confirm_dead, set_down};
use super::options::Options;
use super::outer_job::OuterJob;
use super::queue::{self, Queue};
use super::start::start;
use super::starters::Starters;
use super::warnings::Warnings;
use crate::connect::{block_on, os_error};

/// Time for each of the two parts of the end: that of the jobs, and that of the nodes.
const END_TIMEOUT: Duration = Duration::from_secs(10);
/// Time for the table of a cluster that is in no hurry. It may have a million jobs.
const TABLE_TIMEOUT: Duration = Duration::from_secs(300);

struct Coordinator<'a> {
    options: &'a Options<'a>,
    folder: &'a Folder,
    job: Option<&'a OuterJob>,
    processes: Processes,
    starters: Starters,
    /// COMMAND once it has started, and the file for the table of its jobs.
    started: Option<(Child, PathBuf)>,
}

pub(super) fn run(arguments: &Arguments<'_>) -> u8 {
    let code = Options::read(arguments).and_then(|options| {
        let folder = Folder::create(&options.tmp)?;
        Ok(run_guarded(&folder, || block_on(coordinate(&options, &folder)).unwrap_or_else(|why| told(&why))))
    });
    code.unwrap_or_else(|why| told(&why))
}

async fn coordinate(options: &Options<'_>, folder: &Folder) -> Result<u8, String> {
    let progress = Progress::default();
    progress.waits_for("the outer scontrol");
    let job = progress.watch(OuterJob::find()).await?;
    let job = job.as_ref();
    let stop = stop_signal()?;
    let processes = folder.processes()?;
    let (sender, departures) = unbounded_channel();
    let starters = Starters::spawn(job, folder.path(), &sender)?;
    let mut coordinator = Coordinator { options, folder, job, processes, starters, started: None };
    let time_limit = async {
        match job {
            Some(job) => job.watch(sender).await,
            None => std::future::pending().await,
        }
    };
    let terminal = tcgetattr(stdin()).ok().filter(|_| is_in_foreground());
    let served = tokio::select! {
        biased;
        () = stop => Err("a signal ends the private cluster".to_owned()),
        () = time_limit => Err("the private cluster ends, because its job reaches the time limit".to_owned()),
        served = coordinator.serve(departures) => served,
    };
    let is_interrupted = served.is_err();
    let time_for_jobs = if is_interrupted { END_TIMEOUT } else { TABLE_TIMEOUT };
    let code = served.unwrap_or_else(|why| told(&why));
    // The guards kill whatever has not ended in time.
    _ = timeout(time_for_jobs, coordinator.end_jobs()).await;
    folder.release();
    coordinator.starters.tell_to_end();
    _ = timeout(END_TIMEOUT, coordinator.starters.wait_for_end()).await;
    // SIGTERM may have ended COMMAND while it had switched off the echo.
    if let Some(settings) = terminal.filter(|_| is_interrupted && is_in_foreground()) {
        _ = tcsetattr(stdin(), OptionalActions::Now, &settings);
    }
    Ok(code)
}

fn is_in_foreground() -> bool {
    tcgetpgrp(stdin()).is_ok_and(|group| group.as_raw_nonzero().get() == nix::unistd::getpgrp().as_raw())
}

impl Coordinator<'_> {
    /// Returns the exit code of COMMAND, when that has ended and no job can still run.
    async fn serve(&mut self, mut departures: UnboundedReceiver<(String, Departure)>) -> Result<u8, String> {
        let table = self.start_cluster().await?;
        let mut warnings = Warnings::catch()?;
        let (command, _) = match inner_command(self.options.command, self.folder.path()).spawn() {
            Ok(command) => self.started.insert((command, table)),
            Err(error) => {
                REPORTER.error(&format!("{}: {}", self.options.command[0], os_error(&error)));
                // As in a shell.
                return Ok(if error.kind() == ErrorKind::NotFound { 127 } else { 126 });
            }
        };
        let mut spare_controllers = self.options.controllers / 2;
        let mut queue = Queue::new();
        let mut exit_code = None;
        let mut proofs = JoinSet::new();
        loop {
            tokio::select! {
                code = wait_for_exit(command), if exit_code.is_none() => exit_code = Some(code),
                () = sleep(queue.pause()), if exit_code.is_some() => {}
                signal = warnings.next() => send_signal(command, signal),
                Some((node, departure)) = departures.recv() => {
                    set_down(&node, departure, &mut self.processes).await?;
                    proofs.spawn(async move {
                        departure.until_proven().await;
                        (node, departure)
                    });
                }
                Some(Ok((node, departure))) = proofs.join_next() => {
                    confirm_dead(&node, departure, &mut self.processes).await?;
                }
                Some(ended) = self.processes.next_exit() => {
                    REPORTER.error(&ended);
                    spare_controllers = spare_controllers.checked_sub(1).ok_or("too few controllers are left")?;
                }
                () = self.starters.wait_for_end() => return Err("all nodes have ended".to_owned()),
            }
            // Under salloc this process runs on during a suspension, in which all waiting jobs seem to be stuck.
            if self.job.is_some_and(OuterJob::is_suspended) {
                continue;
            }
            if let Some(code) = exit_code
                && queue.is_finished(&mut self.processes, self.job.and_then(OuterJob::time_left)).await?
            {
                return Ok(code);
            }
        }
    }

    /// Returns the file for the table of the jobs.
    async fn start_cluster(&mut self) -> Result<PathBuf, String> {
        let progress = self.processes.progress.clone();
        let starting = start(self.job, self.options, self.folder, &mut self.processes, &mut self.starters);
        let (job, step) = progress.watch(starting).await?.outer_ids();
        Ok(self.options.sacct.clone().unwrap_or_else(|| format!("muster-{job}.{step}.sacct").into()))
    }

    async fn end_jobs(&mut self) {
        let Some((command, table)) = &mut self.started else { return };
        send_signal(command, Signal::SIGTERM);
        if let Err(why) = queue::close(&mut self.processes, table).await {
            REPORTER.error(&why);
        }
        wait_for_exit(command).await;
    }
}

fn send_signal(command: &Child, signal: Signal) {
    if let Some(pid) = command.id() {
        _ = kill(Pid::from_raw(pid.cast_signed()), signal);
    }
}

async fn wait_for_exit(command: &mut Child) -> u8 {
    let Ok(status) = command.wait().await else { return 1 };
    status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)) as u8
}
