//! One program, file or folder that the configuration names, and how it is tried.

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;

use super::folders::check_folder;
use super::startable::{check_for_anybody, check_pattern};

/// The time between two trials, unless a thing has another one.
pub const TRIAL_PAUSE: Duration = Duration::from_secs(10);

/// Something that [`Trials`](super::Trials) tries again and again. A trial never runs a program and never opens a device.
#[derive(Clone)]
pub struct Thing {
    pub(super) key: &'static str,
    pub(super) target: String,
    pub(super) check: Check,
    pub(super) pause: Duration,
    pub(super) pause_after_failure: Duration,
}

/// The error of a check names the path and the cause.
#[derive(Clone)]
pub(super) enum Check {
    /// It runs in a lane, and may hang.
    Blocking(Arc<dyn Fn() -> Result<(), String> + Send + Sync>),
    /// It has its own deadline.
    Bounded(Arc<dyn Fn() -> BoxFuture<'static, Result<(), String>> + Send + Sync>),
}

impl Thing {
    /// `check` runs in a lane. Its error must name the path. `target` is what it may wait for.
    pub fn new(
        key: &'static str,
        target: impl Display,
        check: impl Fn() -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        Self::with_check(key, target.to_string(), Check::Blocking(Arc::new(check)))
    }

    /// Like [`Thing::new`], for a check that blocks no thread and has its own deadline.
    pub fn bounded(
        key: &'static str,
        target: impl Display,
        check: impl Fn() -> BoxFuture<'static, Result<(), String>> + Send + Sync + 'static,
    ) -> Self {
        Self::with_check(key, target.to_string(), Check::Bounded(Arc::new(check)))
    }

    /// Like [`Thing::new`], for a check of one path whose error does not name it.
    pub fn at(
        key: &'static str,
        path: impl Into<PathBuf>,
        check: impl Fn(&Path) -> io::Result<()> + Send + Sync + 'static,
    ) -> Self {
        let path: PathBuf = path.into();
        let target = path.display().to_string();
        Self::new(key, target, move || check(&path).map_err(|why| format!("{}: {why}", path.display())))
    }

    /// A program that the daemon starts itself, or a pattern of such programs.
    pub fn program(key: &'static str, pattern: &str) -> Self {
        let owned = pattern.to_owned();
        Self::new(key, pattern, move || check_pattern(&owned))
    }

    /// A program that a shell or a job's user starts. Returns `None` unless the path is absolute, because only that shell
    /// could find the file.
    pub fn program_of_anybody(key: &'static str, path: &str) -> Option<Self> {
        if !path.starts_with('/') {
            return None;
        }
        Some(Self::at(key, path, check_for_anybody))
    }

    /// A folder that has to exist.
    pub fn folder(key: &'static str, path: impl Into<PathBuf>) -> Self {
        Self::at(key, path, check_folder)
    }

    /// A file of which only the folder has to exist.
    pub fn folder_of(key: &'static str, file: impl Into<PathBuf>) -> Self {
        Self::at(key, file, move |file| check_folder(Path::new(".").join(file).parent().unwrap_or(file)))
    }

    /// Sets the time between two trials.
    #[must_use]
    pub fn every(self, pause: Duration) -> Self {
        Self { pause, pause_after_failure: pause, ..self }
    }

    /// Sets another time for as long as the trial fails.
    #[must_use]
    pub fn after_failure(self, pause: Duration) -> Self {
        Self { pause_after_failure: pause, ..self }
    }

    fn with_check(key: &'static str, target: String, check: Check) -> Self {
        Self { key, target, check, pause: TRIAL_PAUSE, pause_after_failure: TRIAL_PAUSE }
    }
}
