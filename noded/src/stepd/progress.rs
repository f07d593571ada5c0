//! `--hang-timeout`: when the step last made progress. That is output, or a touch of `$MUSTER_PROGRESS_FILE`.
//!
//! Tasks write to their files themselves, and those may be on a file system that hangs. So the supervisor reads only the
//! positions of the descriptors in `/proc`, and the progress file is in memory.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;

use tokio::time::{Duration, Instant};

use super::state::StepState;
use crate::containment::own_step;
use crate::step_protocol::messages::Launch;

/// The variable with the path of the progress file.
pub(super) const VARIABLE: &str = "MUSTER_PROGRESS_FILE";

pub(crate) struct Progress {
    /// The job creates it with its first touch. `None`: the job had no `--hang-timeout` when the step began.
    pub(super) file: Option<String>,
    last_at: Cell<Instant>,
    seen: RefCell<Signs>,
}

/// Everything that changes with progress.
#[derive(Default)]
struct Signs {
    /// Frames that were sent to srun.
    frames: u64,
    /// The positions of standard output and standard error of all processes. Those that share a file have the same one.
    positions: BTreeSet<u64>,
    /// The time of the progress file's last change, in seconds and nanoseconds.
    touched: Option<(i64, i64)>,
}

impl Progress {
    pub(super) fn of(launch: &Launch) -> Self {
        let is_watched = launch.order.is_some() && launch.job().is_some_and(|job| job.hang_timeout_s != 0);
        // Other users cannot guess the name, and so cannot take it.
        let name = || format!("/dev/shm/muster-progress-{:016x}", muster_channel::Platform::real().random.next_u64());
        Self { file: is_watched.then(name), last_at: Cell::new(Instant::now()), seen: RefCell::default() }
    }

    /// Looks for progress since the last call.
    pub(super) fn quiet_time(&self, state: &StepState) -> Duration {
        let now =
            Signs { frames: state.outbox.last_seq(), positions: output_positions(), touched: self.touched(state) };
        let before = self.seen.borrow();
        let has_touched = now.touched.is_some() && now.touched != before.touched;
        if has_touched || now.frames != before.frames || !now.positions.is_subset(&before.positions) {
            self.last_at.set(Instant::now());
        }
        drop(before);
        self.seen.replace(now);
        self.last_at.get().elapsed()
    }

    /// A task may have a `/dev/shm` of its own, so the file is looked for where each task sees it.
    fn touched(&self, state: &StepState) -> Option<(i64, i64)> {
        let file = self.file.as_ref()?;
        let paths = state.tasks.live_pids().into_iter().map(|pid| format!("/proc/{}/root{file}", pid.as_raw_nonzero()));
        let found = paths.chain([file.clone()]).filter_map(|path| std::fs::symlink_metadata(path).ok());
        found.map(|about| (about.mtime(), about.mtime_nsec())).max()
    }

    /// The step has ended.
    pub(super) fn remove_file(&self) {
        if let Some(file) = &self.file {
            // Fails if the job has never touched it.
            let _ = std::fs::remove_file(file);
        }
    }
}

fn output_positions() -> BTreeSet<u64> {
    let mut positions = BTreeSet::new();
    for process in own_step::members() {
        for descriptor in [1, 2] {
            let info =
                std::fs::read_to_string(format!("/proc/{}/fdinfo/{descriptor}", process.pid)).unwrap_or_default();
            positions.extend(info.lines().find_map(|line| line.strip_prefix("pos:")?.trim().parse::<u64>().ok()));
        }
    }
    // Pipes and terminals have no position.
    positions.remove(&0);
    positions
}
