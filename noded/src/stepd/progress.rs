//! `--hang-timeout`: when the step last made progress. That is output, or a touch of `$MUSTER_PROGRESS_FILE`.
//!
//! Tasks write to their files themselves, and those may be on a file system that hangs. So the supervisor reads only
//! counters in `/proc`, and the progress file is in memory.

use std::cell::{Cell, RefCell};
use std::os::unix::fs::MetadataExt;

use nix::libc;
use tokio::time::Instant;

use super::job_nodes::JobNodes;
use super::state::StepState;
use super::writers::{Sign, Writers};
use crate::containment::proc_files;
use crate::step_protocol::messages::{Launch, Quiet};

/// The variable with the path of the progress file.
pub(super) const VARIABLE: &str = "MUSTER_PROGRESS_FILE";

pub(crate) struct Progress {
    /// The job creates it with its first touch. `None`: the job had no `--hang-timeout` when the step began.
    pub(super) file: Option<String>,
    progress_at: Cell<Instant>,
    /// When there last was progress, or a write that may be a monitor's.
    active_at: Cell<Instant>,
    /// Its owner has sent SIGSTOP, and no SIGCONT since.
    is_stopped: Cell<bool>,
    seen: RefCell<Signs>,
    nodes: JobNodes,
}

/// Everything that changes with progress.
#[derive(Default)]
struct Signs {
    /// Frames that were sent to srun.
    frames: u64,
    writers: Writers,
    /// The time of the progress file's last change, in seconds and nanoseconds.
    touched: Option<(i64, i64)>,
    /// How often that time was found changed.
    touches: u64,
    /// The time of the last reading before that change, since the boot.
    before_touch_ms: u64,
}

impl Progress {
    pub(super) fn of(launch: &Launch) -> Self {
        let is_watched = launch.order.is_some() && launch.job().is_some_and(|job| job.hang_timeout_s != 0);
        // Other users cannot guess the name, and so cannot take it.
        let name = || format!("/dev/shm/muster-progress-{:016x}", muster_channel::Platform::real().random.next_u64());
        let now = Cell::new(Instant::now());
        Self {
            file: is_watched.then(name),
            progress_at: now.clone(),
            active_at: now,
            is_stopped: Cell::new(false),
            seen: RefCell::default(),
            nodes: JobNodes::default(),
        }
    }

    /// Looks for progress since the last call.
    pub(super) fn quiet_time(&self, state: &StepState) -> Quiet {
        let now = Instant::now();
        let members = state.members().collect();
        let paths = self.paths(state);
        let is_batch = state.is_batch;
        let peers = self.seen.borrow().writers.peers.clone();
        let nodes = self.nodes.addresses();
        match proc_files::bounded(move || (Writers::read(members, is_batch, &peers, &nodes), last_change(&paths))) {
            Some((writers, touched)) => self.compare(state, writers, touched),
            // What cannot be measured is no hang.
            None => self.active_at.set(now),
        }
        let ms_since = |at: Instant| now.saturating_duration_since(at).as_millis() as u64;
        Quiet { since_activity_ms: ms_since(self.active_at.get()), since_progress_ms: ms_since(self.progress_at.get()) }
    }

    fn compare(&self, state: &StepState, mut writers: Writers, touched: Option<(i64, i64)>) {
        let mut seen = self.seen.borrow_mut();
        let touched = touched.or(seen.touched);
        let touches = seen.touches + u64::from(touched != seen.touched);
        let before_touch_ms = if touched == seen.touched { seen.before_touch_ms } else { seen.writers.at_ms };
        let has_later_program = writers.newest_start_ms >= before_touch_ms;
        let frames = state.outbox.last_seq();
        let has_signalled = touched != seen.touched || frames != seen.frames || self.is_stopped.get();
        let sign = writers.sign_since(&seen.writers);
        if writers.sends_to_unknown_host(&seen.writers) {
            self.nodes.look_up_more(&state.launch);
        }
        match if has_signalled { Sign::Progress } else { sign } {
            Sign::Progress => self.restart(),
            // A program that touches the progress file again and again has said what counts.
            Sign::Unclear | Sign::OtherFiles if touches < 2 => self.active_at.set(Instant::now()),
            // It does not speak for the next command of the script, which may copy the results.
            Sign::OtherFiles if has_later_program => self.active_at.set(Instant::now()),
            Sign::Unclear | Sign::OtherFiles | Sign::None => {}
        }
        *seen = Signs { frames, writers, touched, touches, before_touch_ms };
    }

    /// A step that was stopped with `scancel --signal` does not hang.
    pub(super) fn note_signal(&self, signal: i32) {
        if signal == libc::SIGSTOP || signal == libc::SIGCONT {
            self.is_stopped.set(signal == libc::SIGSTOP);
        }
    }

    /// The quiet time counts from now.
    pub(super) fn restart(&self) {
        self.progress_at.set(Instant::now());
        self.active_at.set(self.progress_at.get());
    }

    /// A task may have a `/dev/shm` of its own, so the file is looked for where each task sees it.
    fn paths(&self, state: &StepState) -> Vec<String> {
        let Some(file) = &self.file else { return Vec::new() };
        let paths = state.tasks.live_pids().into_iter().map(|pid| format!("/proc/{}/root{file}", pid.as_raw_nonzero()));
        paths.chain([file.clone()]).collect()
    }

    /// The step has ended.
    pub(super) fn remove_file(&self) {
        if let Some(file) = &self.file {
            // Fails if the job has never touched it.
            let _ = std::fs::remove_file(file);
        }
    }
}

fn last_change(paths: &[String]) -> Option<(i64, i64)> {
    let found = paths.iter().filter_map(|path| std::fs::symlink_metadata(path).ok());
    found.map(|about| (about.mtime(), about.mtime_nsec())).max()
}
