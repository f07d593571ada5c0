//! Ends the step: with SIGTERM and `KillWait`, or with SIGKILL until no task is left.

use std::rc::Rc;

use muster_proto::durable::EndCause;
use nix::sys::signal::Signal;
use tokio::time::{Duration, Instant, sleep};

use super::lease::Lease;
use super::state::{Stage, StepState};
use super::task::notice::{self, Cancellation};
use crate::containment::killing::kill;
use crate::containment::process::Process;
use crate::host::since_boot_ms;
use crate::step_protocol::messages::End;

/// Between two rounds of SIGKILL.
const KILL_AGAIN: Duration = Duration::from_millis(500);

impl StepState {
    /// Sends CONT and TERM now and KILL after a time, or KILL at once. The notice comes last, because writing it may block.
    pub(crate) fn end(self: &Rc<Self>, end: End) {
        // A frozen step could act on SIGTERM only after a thaw.
        let end = End { at_once: end.at_once || self.is_frozen.get(), ..end };
        if end.is_failure_of_node() {
            self.on_lease_ended();
        }
        if self.is_ending.replace(true) {
            if end.at_once {
                self.kill();
            }
            return;
        }
        let has_live_task = self.tasks.has_live();
        // The cluster has given this run up, so its files may belong to the next one.
        if !end.at_once && end.kill_wait_s == 0 && end.cause == EndCause::NodeFail as i32 {
            return self.kill();
        }
        let is_for_bad_exit = !end.whole && self.launch.spec().is_some_and(|spec| spec.kill_on_bad_exit);
        if end.at_once {
            self.kill();
        } else if is_for_bad_exit && self.task_epilog.get().is_some() {
            // The tasks here have ended, and their epilog cleans up after the failure.
            self.kill_after(end.kill_wait_s);
        } else {
            self.signal_all(Signal::SIGCONT as i32);
            self.signal_all(Signal::SIGTERM as i32);
            self.kill_after(end.kill_wait_s);
        }
        let position = self.launch.order.as_ref().map_or(0, |order| order.step_position);
        // The output of a frozen step may belong to the job's next run by now.
        if has_live_task && !self.is_frozen.get() && (self.is_batch || !end.whole || position == 0) {
            let cause = EndCause::try_from(end.cause).unwrap_or(EndCause::None);
            let now_ms = muster_channel::Platform::real().wall_ms;
            let how = match is_for_bad_exit {
                _ if end.at_once => Cancellation::Killed,
                true => Cancellation::TaskFailure,
                false => Cancellation::Terminated,
            };
            let mut lines = notice::ended(&self.launch.node_name, &self.title, cause, how, now_ms());
            if let Some(reason) = self.end_reason.take() {
                lines += &format!("\n{}*** REASON: {reason} ***", notice::prefix());
            }
            self.notify_user(&lines);
        }
    }

    fn kill_after(self: &Rc<Self>, kill_wait_s: u32) {
        self.end_ordered.notify_waiters();
        let state = self.clone();
        tokio::task::spawn_local(async move {
            tokio::time::sleep(Duration::from_secs(u64::from(kill_wait_s))).await;
            state.kill();
        });
    }

    pub(crate) fn is_past_lease(&self) -> bool {
        self.has_lease_ended.get() || self.lease.as_ref().is_some_and(Lease::has_ended)
    }

    /// Counts once: a second call finds tasks that the first one killed.
    pub(super) fn on_lease_ended(&self) {
        if self.has_lease_ended.replace(true) {
            return;
        }
        let is_unfinished = self.tasks.is_empty() || self.tasks.has_live();
        self.is_ended_by_lease.set(is_unfinished && !matches!(*self.stage.borrow(), Stage::Exited(_)));
    }

    /// Sends SIGKILL to everything, and repeats that until no task is left.
    pub(crate) fn kill(self: &Rc<Self>) {
        self.is_ending.set(true);
        if self.killed_at.get().is_none() {
            self.killed_at.set(Some(Instant::now()));
            tokio::task::spawn_local(self.clone().kill_again_loop());
        }
        self.kill_members();
        self.end_ordered.notify_waiters();
    }

    async fn kill_again_loop(self: Rc<Self>) {
        while self.tasks.has_live() {
            sleep(KILL_AGAIN).await;
            self.kill_members();
        }
    }

    fn kill_members(&self) {
        self.launch.cgroups().inspect(|cgroups| cgroups.kill());
        let members: Vec<Process> = self.members().collect();
        kill(&members, self.killed_at.get().map_or(Duration::ZERO, |at| at.elapsed()));
        if let Some(lease) = self.lease.as_ref().filter(|_| self.has_lease_ended.get()) {
            lease.page.on_killed(since_boot_ms());
        }
    }

    /// When SIGKILL was sent first, by the boot-time clock, ms. 0: it was not.
    pub(crate) fn killed_ms(&self) -> u64 {
        self.killed_at.get().map_or(0, |at| since_boot_ms().saturating_sub(at.elapsed().as_millis() as u64))
    }

    /// When to stop waiting for killed tasks that still live. They hang in the kernel, for example on a file system that does not
    /// answer.
    pub(crate) fn give_up_at(&self) -> Option<Instant> {
        self.killed_at.get().map(|at| at + Duration::from_secs(u64::from(self.launch.unkillable_s.max(1))))
    }
}
