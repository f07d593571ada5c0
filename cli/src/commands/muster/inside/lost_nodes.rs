//! The proof that the inner jobs of a node have ended, so that they can run again without an administrator.
//!
//! Silence proves nothing here, because the outer job may be suspended. The proof is the end of the outer step on that
//! node. The outer `srun` reports that, unless the outer job has lost the node:
//!
//! ```text
//! srun reports the end of the node's starter ─► DOWN ─► a moment for the guards ──┬─► confirmed dead
//! the outer job no longer has the node ───────► DOWN ─► the starter has given up ─┘
//! ```
//!
//! A lost node may only be cut off. So its starter ends the step itself if neither cluster says that the node belongs
//! to it. Both sides count only the time in which they run.

use std::collections::BTreeSet;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use muster_dialect::hostlist;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::super::REPORTER;
use super::super::dev::processes::Processes;
use super::outer_job::{OuterJob, TICK};

/// A starter that has had no confirmation for this time ends its node.
const GIVE_UP_AFTER: Duration = Duration::from_secs(60);
/// The time between two confirmations.
const ASK_EVERY: Duration = Duration::from_secs(15);
/// Time for the answer of each of the two clusters.
const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// Time for the guards to kill what a starter has left. The task of the outer step is only one of them.
const KILL_WITHIN: Duration = Duration::from_secs(5);
/// How the `StateComplete` of a node begins unless it is DOWN. Flags such as `+drain` follow.
const UP_STATES: [&str; 3] = ["idle", "mixed", "allocated"];

/// How the coordinator has learnt that a node is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Departure {
    /// The node's task of the outer step has ended.
    StepEnded,
    /// The outer job no longer has the node.
    LeftJob,
}

impl Departure {
    /// Returns when nothing runs on the node any more. Call it after the node was set DOWN.
    pub(super) async fn until_proven(self) {
        if self == Self::LeftJob {
            // A confirmation may have been under way.
            sleep_unsuspended(ANSWER_WITHIN + GIVE_UP_AFTER).await;
        }
        sleep_unsuspended(KILL_WITHIN).await;
    }

    fn reason(self) -> &'static str {
        match self {
            Self::StepEnded => "its outer step has ended",
            Self::LeftJob => "left the outer job",
        }
    }
}

/// Reads the errors of an outer `srun`, which has no other way to say that one of its tasks has ended.
#[derive(Default)]
pub(super) struct SrunErrors {
    /// `srun` makes up an exit for the tasks of these nodes.
    failed_nodes: BTreeSet<String>,
}

impl SrunErrors {
    /// The nodes in a line such as `srun: error: n[3-4]: tasks 0-1: Killed`.
    pub(super) fn ended_nodes(&mut self, line: &str) -> Vec<String> {
        let Some((_, error)) = line.trim_end().split_once("srun: error: ") else { return Vec::new() };
        if let Some(names) = error.strip_prefix("Node failure on ") {
            self.failed_nodes.extend(hostlist::parse(names).unwrap_or_default());
        }
        let Some((names, _)) = error.split_once(": task").filter(|(names, _)| !names.contains(' ')) else {
            return Vec::new();
        };
        let mut nodes = hostlist::parse(names).unwrap_or_default();
        nodes.retain(|node| !self.failed_nodes.contains(node));
        nodes
    }
}

/// The node may belong to another job by now.
pub(super) async fn set_down(node: &str, departure: Departure, processes: &mut Processes) -> Result<(), String> {
    if departure == Departure::LeftJob {
        REPORTER.error(&format!("the outer job has lost {node}"));
    }
    let (name, reason) = (format!("NodeName={node}"), format!("Reason={}", departure.reason()));
    processes.run_patiently(&["scontrol", "update", &name, "State=DOWN", &reason]).await.map(drop)
}

pub(super) async fn confirm_dead(node: &str, departure: Departure, processes: &mut Processes) -> Result<(), String> {
    processes.run_patiently(&["node", "confirm-dead", node, "--why", departure.reason()]).await.map(drop)
}

/// For a starter. Returns when the coordinator may soon take this node for dead.
pub(super) async fn until_cut_off(node: &str, mut processes: Processes) {
    let (confirm, confirmations) = mpsc::channel();
    let (give_up, mut given_up) = oneshot::channel();
    // The start of a program blocks the starter's thread for as long as the program's file system hangs.
    thread::spawn(move || {
        if confirmations_cease(&confirmations, TICK) {
            _ = give_up.send(());
            thread::sleep(TICK);
            // SAFETY: it only ends the process. The guards kill what is left.
            unsafe { nix::libc::_exit(1) }
        }
    });
    loop {
        tokio::select! {
            () = until_confirmed(node, &mut processes) => {
                _ = confirm.send(());
            }
            _ = &mut given_up => return,
        }
    }
}

/// Waits for a gap of [`GIVE_UP_AFTER`] between confirmations. Returns false if the starter ends first.
fn confirmations_cease(confirmations: &Receiver<()>, tick: Duration) -> bool {
    let mut ticks = 0;
    while ticks < GIVE_UP_AFTER.as_secs() {
        match confirmations.recv_timeout(tick) {
            Ok(()) => ticks = 0,
            Err(RecvTimeoutError::Timeout) => ticks += 1,
            Err(RecvTimeoutError::Disconnected) => return false,
        }
    }
    true
}

/// The outer system is asked only while the private cluster does not confirm the node.
async fn until_confirmed(node: &str, processes: &mut Processes) {
    loop {
        sleep(ASK_EVERY).await;
        let state = timeout(ANSWER_WITHIN, processes.run(&["sinfo", "-hN", "-n", node, "-O", "StateComplete"])).await;
        let is_up = matches!(state, Ok(Ok(state)) if UP_STATES.iter().any(|up| state.starts_with(up)));
        if is_up || timeout(ANSWER_WITHIN, OuterJob::has_node(node)).await == Ok(true) {
            return;
        }
    }
}

async fn sleep_unsuspended(time: Duration) {
    for _ in 0..time.as_secs() {
        sleep(TICK).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_starter_gives_up_only_while_it_runs_without_confirmations() {
        let (confirm, confirmations) = mpsc::channel();
        confirm.send(()).unwrap();
        assert!(confirmations_cease(&confirmations, Duration::ZERO));
        drop(confirm);
        assert!(!confirmations_cease(&confirmations, Duration::ZERO));
    }

    #[test]
    fn only_an_exit_that_srun_has_seen_is_the_end_of_a_step() {
        let mut errors = SrunErrors::default();
        assert_eq!(errors.ended_nodes("srun: error: n[3-4]: tasks 0-1: Killed\n"), ["n3", "n4"]);
        assert_eq!(errors.ended_nodes("srun: error: n1: task 2: Exited with exit code 1\n"), ["n1"]);
        for line in [
            "srun: error: Node failure on n2\n",
            "srun: error: n2: task 3: Exited with exit code 1\n",
            "srun: error: Unable to create step: task count is invalid\n",
            "muster: error: n5: task 1: Killed\n",
        ] {
            assert_eq!(errors.ended_nodes(line), [""; 0], "{line}");
        }
    }
}
