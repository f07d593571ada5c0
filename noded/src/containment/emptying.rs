//! Ending everything of a step or an attempt from outside, until it is proved that nothing lives.

use std::path::PathBuf;
use std::time::Duration;

use tokio::time::Instant;
use tracing::error;

use super::killing::kill;
use super::orphaned_steps;
use super::process::{self, Process};
use super::remains::Remains;
use super::search::Search;
use crate::host::since_boot_ms;
use crate::spool::{exit_record, step_directory, step_socket};
use crate::step_protocol::confinement::Cgroups;

const ROUND_FIRST: Duration = Duration::from_millis(5);
/// Longest pause between two searches for processes.
const ROUND_MAX: Duration = Duration::from_millis(500);
/// A process that forks while it is searched for is found in the next round.
const EMPTY_ROUNDS: u32 = 2;

/// The processes to end.
pub(crate) struct Target {
    /// Of its steps.
    pub(crate) directories: Vec<PathBuf>,
    /// The marker of its processes begins with this.
    pub(crate) marker: String,
}

/// Searching and killing, round by round. `own` finds processes that the node daemon itself runs for the target.
pub(crate) struct Emptying<F> {
    target: Target,
    /// Of those steps that have not ended cleanly. `None` until all launch files were read.
    cgroups: Option<Vec<Cgroups>>,
    own: F,
    began: Instant,
    /// By supervisors, which still try.
    tried_before: Duration,
    timeout: Duration,
    empty_rounds: u32,
    pause: Duration,
    drain_reason: Option<String>,
}

impl<F: Fn() -> Vec<Process>> Emptying<F> {
    /// `timeout` is `UnkillableStepTimeout`.
    pub(crate) fn new(target: Target, timeout: Duration, own: F) -> Self {
        let (began, pause) = (Instant::now(), ROUND_FIRST);
        let tried_before = tried_before(&target.directories);
        Self { target, cgroups: None, own, began, tried_before, timeout, empty_rounds: 0, pause, drain_reason: None }
    }

    /// How long processes of the target have been killed without success.
    fn tried_for(&self) -> Duration {
        self.tried_before + self.began.elapsed()
    }

    /// Returns true when nothing was found, and no read failed, in [`EMPTY_ROUNDS`] successive rounds.
    pub(crate) async fn round(&mut self) -> bool {
        let left = self.kill_what_is_left().await;
        if left.processes.is_empty() && !left.is_supervised && left.search.failure().is_none() {
            self.cgroups.iter().flatten().for_each(Cgroups::remove);
            self.empty_rounds += 1;
            return self.empty_rounds == EMPTY_ROUNDS;
        }
        self.empty_rounds = 0;
        if self.tried_for() > self.timeout && self.drain_reason.is_none() {
            let reason = kill_failed(&left);
            error!("{reason}");
            self.drain_reason = Some(reason);
        }
        tokio::time::sleep(self.pause).await;
        self.pause = (self.pause * 2).min(ROUND_MAX);
        false
    }

    /// Set once a process could not be killed within the timeout.
    pub(crate) fn drain_reason(&self) -> Option<&str> {
        self.drain_reason.as_deref()
    }

    /// Sends SIGKILL to what is found, and returns it.
    async fn kill_what_is_left(&mut self) -> Left {
        let mut left = Left::default();
        for dir in self.target.directories.iter().filter(|dir| step_directory::is_locked(dir)) {
            left.is_supervised = true;
            match step_socket::list_pids(dir).await {
                Ok(pids) => left.processes.extend(pids.iter().filter_map(|pid| process::read(pid.pid as i32))),
                // The supervisor hangs; or only its guard is left, which kills by itself.
                Err(_) => orphaned_steps::kill(dir),
            }
        }
        if !left.is_supervised {
            left = search_remains(&self.target).await;
            left.processes.extend((self.own)());
        }
        let cgroups = self.cgroups.take().unwrap_or_else(|| cgroups_of(&left.search, &self.target.directories));
        let is_known = left.search.failure().is_none();
        left.processes.extend(cgroups.iter().flat_map(|cgroups| cgroups.members(&left.search)));
        cgroups.iter().for_each(Cgroups::kill);
        self.cgroups = is_known.then_some(cgroups);
        kill(&left.processes, self.tried_for());
        left
    }
}

async fn search_remains(target: &Target) -> Left {
    let search = Search::default();
    let remains = Remains::of(&search, &target.marker, target.directories.iter().map(PathBuf::as_path));
    let searching = move || Left { processes: remains.find(&search), is_supervised: false, search };
    tokio::task::spawn_blocking(searching).await.unwrap_or_else(|e| {
        let left = Left::default();
        left.search.fail(&e.to_string());
        left
    })
}

fn cgroups_of(search: &Search, directories: &[PathBuf]) -> Vec<Cgroups> {
    let launches = directories.iter().filter_map(|dir| search.note(dir, step_directory::try_launch(dir))?);
    launches.filter_map(|launch| launch.confinement?.cgroups).collect()
}

/// A supervisor holds its lock until everything of its step is gone. If it has reported the exit before that, the
/// processes that it killed are still there.
fn tried_before(directories: &[PathBuf]) -> Duration {
    let locked = directories.iter().filter(|dir| step_directory::is_locked(dir));
    let killed_ms =
        locked.filter_map(|dir| exit_record::read(dir)).map(|record| record.killed_ms).filter(|at| *at != 0);
    killed_ms.min().map_or(Duration::ZERO, |at| Duration::from_millis(since_boot_ms().saturating_sub(at)))
}

/// The result of one round.
#[derive(Default)]
struct Left {
    processes: Vec<Process>,
    /// A supervisor or its guard still holds the lock of its step.
    is_supervised: bool,
    search: Search,
}

/// The node's drain reason, which begins as Slurm's.
fn kill_failed(left: &Left) -> String {
    let why = left.processes.first().map(Process::describe).or_else(|| left.search.failure().map(str::to_owned));
    why.map_or("Kill task failed".to_owned(), |why| format!("Kill task failed: {why}"))
}

#[cfg(test)]
mod tests {
    use std::fs::File;

    use super::*;
    use muster_proto::durable::StepExit;

    const TIMEOUT: Duration = Duration::from_secs(1);

    #[tokio::test]
    async fn the_time_for_which_a_supervisor_has_tried_counts_while_it_goes_on() {
        let dir = tempfile::tempdir().unwrap();
        let killed_ms = since_boot_ms() - 2 * TIMEOUT.as_millis() as u64;
        exit_record::write(dir.path(), &StepExit { killed_ms, ..StepExit::default() }).unwrap();
        let lock = File::create(dir.path().join("lock")).unwrap();
        let emptying = || {
            let marker = "m/7.1.".to_owned();
            Emptying::new(Target { marker, directories: vec![dir.path().to_owned()] }, TIMEOUT, Vec::new)
        };
        assert_eq!(emptying().tried_before, Duration::ZERO, "it saw that everything was gone");
        lock.try_lock().unwrap();
        let mut emptying = emptying();
        assert!(!emptying.round().await);
        assert_eq!(emptying.drain_reason(), Some("Kill task failed"));
    }

    #[tokio::test]
    async fn a_file_that_cannot_be_read_proves_nothing() {
        for file in ["launch", "lock"] {
            let dir = tempfile::tempdir().unwrap();
            std::fs::create_dir(dir.path().join(file)).unwrap();
            let target = Target { marker: "m/7.1.".to_owned(), directories: vec![dir.path().to_owned()] };
            let mut emptying = Emptying::new(target, TIMEOUT, Vec::new);
            assert_eq!([emptying.round().await, emptying.round().await], [false, false], "{file}");
            std::fs::remove_dir(dir.path().join(file)).unwrap();
            assert_eq!([emptying.round().await, emptying.round().await], [false, true], "{file}");
        }
    }
}
