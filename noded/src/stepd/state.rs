//! The state of the step that this process supervises. There is one thread, so it has cells, not locks.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use muster_proto::durable::{MemoryLimit, StepExit};
use muster_proto::wire::{Input, PidInfo};
use nix::libc;
use nix::sys::signal::Signal;
use rustix::process::{kill_process, kill_process_group};
use tokio::sync::{Notify, watch};
use tokio::task::JoinHandle;
use tokio::time::{Duration, Instant, sleep};
use tracing::warn;

use super::debugger::Debugger;
use super::lease::Lease;
use super::narration;
use super::progress::Progress;
use super::stdio::exchange::Exchange;
use super::stdio::input::Inputs;
use super::stdio::outbox::Outbox;
use super::stdio::output::TaskOutputs;
use super::task::error_file::ErrorFile;
use super::task::notice;
use super::task::plugins::Plugins;
use super::tasks::Tasks;
use super::x11::Display;
use crate::containment::logins::Logins;
use crate::containment::memory_meter::MemoryMeter;
use crate::containment::own_step;
use crate::containment::process::{self, Process};
use crate::step_protocol::messages::Launch;

/// Processes that one answer lists: some 2 MiB of the 5 that a frame may have. The node daemon, which kills what is listed, asks again.
const PIDS_MAX: usize = 65_536;

/// A suspended step is searched for running processes after this pause. Each further pause is twice as long.
const STOP_AGAIN_FIRST: Duration = Duration::from_millis(20);
/// The longest pause between two searches for running processes of a suspended step.
const STOP_AGAIN_MAX: Duration = Duration::from_secs(10);

/// How far the step is.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Stage {
    /// Waits for srun, or for the start of its tasks.
    #[default]
    Waiting,
    Started,
    Exited(StepExit),
}

pub(crate) struct StepState {
    pub(crate) launch: Launch,
    /// `None` if the node had no lease when the step was launched.
    pub(crate) lease: Option<Lease>,
    /// `JOB 12` or `STEP 12.0`.
    pub(crate) title: String,
    pub(crate) is_batch: bool,
    pub(crate) outbox: Rc<Outbox>,
    pub(crate) stage: watch::Sender<Stage>,
    pub(crate) tasks: Tasks,
    pub(super) memory_meter: MemoryMeter,
    pub(crate) inputs: Inputs,
    pub(crate) outputs: TaskOutputs,
    pub(crate) plugins: Plugins,
    pub(crate) progress: Progress,
    /// The time for the delivery of the last output counts from here.
    pub(super) srun_awaited_at: Cell<Instant>,
    pub(crate) debugger: Debugger,
    /// Only the extern step has any.
    logins: Logins,
    /// Only the extern step opens it.
    pub(crate) display: Display,
    /// Only a step with `--mpi` has it.
    pub(crate) exchange: Option<Rc<Exchange>>,
    /// Standard error of the first task, if that is a file.
    pub(super) error_file: RefCell<Option<ErrorFile>>,
    /// The process that writes a notice into that file. It belongs to the step, and is not ended with the tasks.
    pub(super) notice_writer: Cell<Option<i32>>,
    /// Lines for the next writer. There is one at a time.
    pub(super) waiting_notices: RefCell<String>,
    /// What follows the line that says that the step is cancelled.
    pub(super) end_reason: Cell<Option<String>>,
    /// Whether the step is being ended.
    pub(crate) is_ending: Cell<bool>,
    /// Whether the step counts as out of memory.
    pub(crate) reached_limit: Cell<Option<MemoryLimit>>,
    /// The most that the job has had in cached files at a sample.
    pub(super) largest_cache_bytes: Cell<u64>,
    /// The memory of the job after `scontrol update` has lowered it; `u64::MAX`: it has not.
    pub(crate) lowered_limit_bytes: Cell<u64>,
    /// Keeps the processes stopped while the step is suspended.
    stopper: RefCell<Option<JoinHandle<()>>>,
    /// The lease has ended, and the step waits for a thaw.
    pub(super) is_frozen: Cell<bool>,
    /// SIGTERM has come while no node daemon was connected.
    pub(super) was_terminated: watch::Sender<bool>,
    /// When SIGKILL was sent first.
    pub(super) killed_at: Cell<Option<Instant>>,
    /// The node's lease has ended.
    pub(crate) has_lease_ended: Cell<bool>,
    /// The lease ended before the tasks did, so their exits say nothing about the job.
    pub(crate) is_ended_by_lease: Cell<bool>,
    /// The step is being ended, or more of its processes were killed.
    pub(crate) end_ordered: Notify,
    /// The task epilog that runs. Its failure is told to the user.
    pub(crate) task_epilog: Cell<Option<i32>>,
    /// Number of the connection of srun; 0: none.
    pub(crate) owner: Cell<u64>,
    pub(crate) owner_lost: Cell<Option<Instant>>,
    pub(crate) owner_changed: Notify,
    /// Connections of the node daemon. srun reaches the step only through that daemon.
    pub(crate) watchers: Cell<u32>,
    /// Number of the connection whose input is not read because a task does not read its own; 0: none.
    pub(crate) input_paused: Cell<u64>,
}

impl StepState {
    pub(crate) fn new(launch: Launch, lease: Option<Lease>, title: String, is_batch: bool) -> Rc<Self> {
        Rc::new(Self {
            exchange: launch.spec().filter(|spec| spec.attached && !spec.mpi.is_empty()).map(|_| Rc::default()),
            progress: Progress::of(&launch),
            memory_meter: MemoryMeter::new(
                launch.confinement.as_ref().map(|it| it.memory_measure()).unwrap_or_default(),
            ),
            srun_awaited_at: Cell::new(Instant::now()),
            launch,
            lease,
            title,
            is_batch,
            outbox: Rc::default(),
            stage: watch::channel(Stage::Waiting).0,
            tasks: Tasks::default(),
            inputs: Inputs::default(),
            outputs: TaskOutputs::default(),
            plugins: Plugins::default(),
            debugger: Debugger::default(),
            logins: Logins::default(),
            display: Display::default(),
            error_file: RefCell::default(),
            notice_writer: Cell::new(None),
            waiting_notices: RefCell::default(),
            end_reason: Cell::new(None),
            is_ending: Cell::new(false),
            reached_limit: Cell::new(None),
            largest_cache_bytes: Cell::new(0),
            lowered_limit_bytes: Cell::new(u64::MAX),
            stopper: RefCell::default(),
            is_frozen: Cell::new(false),
            was_terminated: watch::Sender::new(false),
            killed_at: Cell::new(None),
            has_lease_ended: Cell::new(false),
            is_ended_by_lease: Cell::new(false),
            end_ordered: Notify::new(),
            owner: Cell::new(0),
            task_epilog: Cell::new(None),
            owner_lost: Cell::new(None),
            owner_changed: Notify::new(),
            watchers: Cell::new(0),
            input_paused: Cell::new(0),
        })
    }

    /// Reaps dead children, orphans of tasks included. Returns whether anything of the step lives.
    pub(crate) fn reap(self: &Rc<Self>) -> bool {
        own_step::reap(|pid, status, used| {
            if self.debugger.on_changed(pid, status) {
                return;
            }
            // The guard may have killed it while this process was blocked.
            if self.lease.as_ref().is_some_and(Lease::kills) {
                self.on_lease_ended();
            }
            if self.notice_writer.get() == Some(pid) {
                self.notice_writer.set(None);
                self.write_notices();
            }
            if status != 0 && self.task_epilog.get() == Some(pid) {
                let code = if libc::WIFEXITED(status) { libc::WEXITSTATUS(status) } else { libc::WTERMSIG(status) };
                self.notify_user(&format!("{}TaskEpilog failed status={code}", notice::prefix()));
            }
            self.plugins.on_reaped(pid, status).iter().for_each(|line| self.notify_user(line));
            if let Some(exited) =
                self.tasks.on_reaped(pid, status, &used, &self.memory_meter, |local| self.on_task_end(local))
                && !self.is_shutting_down()
            {
                self.narrate(|| narration::exited(pid, &exited));
                self.outputs.report(&self.outbox, exited);
            }
        }) || !self.logins.are_gone(self.launch.cgroups())
    }

    /// Makes the process of a login a part of this step; 0 only asks whether that is possible. `Err`: a text for the user.
    pub(crate) fn adopt(&self, pid: u32) -> Result<(), String> {
        match () {
            () if self.launch.prepare.is_none() => Err("this is not its extern step".to_owned()),
            () if self.is_ending.get() => Err("it is ending".to_owned()),
            () if self.is_suspended() => Err("it is suspended".to_owned()),
            () if pid == 0 => Ok(()),
            () => self.logins.adopt(pid, self.launch.cgroups()).map_err(|e| e.to_string()),
        }
    }

    /// Makes the cgroups of the extern step. They keep the job's group, with its counters, between its other steps.
    pub(crate) fn hold_job_cgroups(&self) {
        if let Some(Err(e)) = self.launch.cgroups().map(|cgroups| self.logins.make_cgroups(cgroups)) {
            warn!("{}: cannot make cgroups: {e}", self.title);
        }
    }

    /// The living processes of adopted logins.
    pub(crate) fn logins(&self) -> Vec<Process> {
        self.logins.members(self.launch.cgroups())
    }

    /// The same, but returns whether a task lives.
    pub(crate) fn reap_tasks(self: &Rc<Self>) -> bool {
        self.reap();
        self.tasks.has_live()
    }

    /// The task that was forked last has opened its files.
    pub(crate) fn on_task_started(&self) {
        self.tasks
            .on_started(&self.launch.host_name)
            .into_iter()
            .for_each(|body| self.outputs.report(&self.outbox, body));
    }

    /// How the step ended.
    pub(crate) fn wait_status(&self) -> u32 {
        self.tasks.highest_status().unwrap_or_else(|| self.status_without_tasks())
    }

    /// The status of a step that was ended before it had a task: the same as if the signal had hit one.
    pub(crate) fn status_without_tasks(&self) -> u32 {
        (if self.killed_at.get().is_some() { Signal::SIGKILL } else { Signal::SIGTERM }) as u32
    }

    pub(crate) fn is_writing_notice(&self) -> bool {
        self.notice_writer.get().is_some()
    }

    /// Everything of the step that lives, except the writers of a notice and of the X11 authority file.
    pub(super) fn members(&self) -> impl Iterator<Item = Process> {
        let (writer, group) = (self.notice_writer.get(), self.display.writer_group.get());
        let is_member = move |process: &Process| Some(process.pid) != writer && Some(process.group) != group;
        own_step::members().into_iter().filter(is_member).chain(self.logins())
    }

    pub(crate) fn pids(&self) -> Vec<PidInfo> {
        let live = self.members().filter(|process| !process.is_zombie()).take(PIDS_MAX);
        live.map(|process| self.tasks.info(&process, self.launch.step)).collect()
    }

    /// Hands input to its task, or to all. Waits until the tasks are started and there is room. It may be dropped before that
    /// without effect.
    pub(crate) async fn feed(&self, input: Input) {
        // srun may send as soon as it is attached.
        let _ = self.stage.subscribe().wait_for(|stage| *stage != Stage::Waiting).await;
        if self.inputs.feed(input).await {
            self.owner_changed.notify_waiters();
        }
    }

    pub(super) fn signal_all(&self, signal: i32) {
        // Frozen processes would not act on these two.
        match (self.launch.cgroups(), signal) {
            (Some(cgroups), libc::SIGCONT) if !self.is_frozen.get() => _ = cgroups.freeze(false),
            (Some(cgroups), libc::SIGKILL) => cgroups.kill(),
            _ => {}
        }
        self.members().for_each(|process| process.signal(signal));
    }

    pub(crate) fn is_suspended(&self) -> bool {
        (self.stopper.borrow().is_some() || self.is_frozen.get()) && !self.is_ending.get()
    }

    /// Frozen time counts neither against srun, which may be frozen too, nor as a hang.
    pub(super) fn set_frozen(&self, is_frozen: bool) {
        self.is_frozen.set(is_frozen);
        self.progress.restart();
        self.await_srun();
    }

    /// Stops all processes, or lets them continue. A step that is being ended is not stopped.
    pub(crate) fn suspend(self: &Rc<Self>, suspended: bool) {
        if suspended {
            self.stopper.borrow_mut().get_or_insert_with(|| tokio::task::spawn_local(self.clone().stop_loop()));
        } else if let Some(stopper) = self.stopper.take() {
            stopper.abort();
            self.signal_all(Signal::SIGCONT as i32);
            // An srun of the batch script was stopped too.
            self.restart_wait_for_owner();
        }
        self.owner_changed.notify_waiters();
    }

    /// srun could not come back until now, so its time for that begins again.
    pub(crate) fn restart_wait_for_owner(&self) {
        self.owner_lost.set(self.owner_lost.get().map(|_| Instant::now()));
    }

    /// srun may be cut off or frozen, so all times for its return begin again.
    pub(super) fn await_srun(&self) {
        self.srun_awaited_at.set(Instant::now());
        self.restart_wait_for_owner();
        self.owner_changed.notify_waiters();
    }

    /// Freezes the step. Without cgroups, it also stops processes that were forked meanwhile, and those that their user has continued.
    async fn stop_loop(self: Rc<Self>) {
        self.warn_of_suspension().await;
        let mut pause = STOP_AGAIN_FIRST;
        while !self.is_ending.get() && !self.launch.cgroups().is_some_and(|cgroups| cgroups.freeze(true)) {
            self.members().filter(|process| process.state != 'T').for_each(|process| process.signal(libc::SIGSTOP));
            sleep(pause).await;
            pause = (pause * 2).min(STOP_AGAIN_MAX);
        }
    }

    /// `suspend_grace_time`: programs such as mpirun pass SIGTSTP on, or release something, before they are stopped.
    async fn warn_of_suspension(&self) {
        let grace_s = self.launch.confinement.as_ref().map_or(0, |it| it.suspend_grace_s);
        if grace_s != 0 && !self.is_ending.get() {
            self.members().filter(own_step::is_program).for_each(|process| process.signal(libc::SIGTSTP));
            sleep(Duration::from_secs(grace_s.into())).await;
        }
    }

    /// Returns when the step is not suspended.
    pub(crate) async fn until_resumed(&self) {
        while self.is_suspended() {
            tokio::select! {
                () = self.owner_changed.notified() => {}
                () = self.end_ordered.notified() => {}
            }
        }
    }

    /// Sends a signal that a user ordered.
    pub(crate) fn signal(&self, signal: i32, batch_only: bool) {
        let Some(known) = process::named(signal) else { return };
        if signal == libc::SIGCONT && self.is_suspended() {
            return;
        }
        self.progress.note_signal(signal);
        let is_for_all = [libc::SIGKILL, libc::SIGSTOP, libc::SIGCONT].contains(&signal) || self.is_batch;
        match (batch_only, is_for_all) {
            (true, _) => self.tasks.live_pids().into_iter().for_each(|pid| _ = kill_process(pid, known)),
            (false, true) => self.signal_all(signal),
            (false, false) => self.signal_tasks(known),
        }
    }

    /// Signals the process group of each task. With `SignalChildrenProcesses`, also the programs that have left these
    /// groups.
    fn signal_tasks(&self, signal: rustix::process::Signal) {
        let groups = self.tasks.live_pids();
        if self.launch.confinement.as_ref().is_some_and(|it| it.signals_children) {
            let is_outside = |process: &Process| groups.iter().all(|group| group.as_raw_pid() != process.group);
            self.members().filter(own_step::is_program).filter(is_outside).for_each(|it| it.signal(signal.as_raw()));
        }
        groups.into_iter().for_each(|group| _ = kill_process_group(group, signal));
    }
}
