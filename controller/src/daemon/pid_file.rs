//! The pid file.
//!
//! May wait: it runs before the controller serves, or after that.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use muster_channel::link_flags;
use muster_channel::outside::{Lane, Thing};
use muster_dialect::conf::Config;

use super::flags::Flags;

/// Longest wait for the removal. A file system that hangs must not keep a controller from ending.
const REMOVAL_MAX: Duration = Duration::from_secs(2);

static REMOVAL: Lane = Lane::new("SlurmctldPidFile", 1);

/// Removed when dropped, if SlurmUser may do that.
pub(super) struct PidFile(Option<PathBuf>);

impl PidFile {
    /// Only scripts need it, so the daemon also runs if the file cannot be written.
    pub(super) fn write(flags: &Flags, config: &Config) -> Self {
        let path = flags.pid_file.clone().unwrap_or_else(|| PathBuf::from(&config.slurmctld_pid_file));
        match write(&path) {
            Ok(()) => Self(Some(path)),
            Err(why) => {
                tracing::debug!(path = %path.display(), %why, "no pid file");
                Self(None)
            }
        }
    }

    /// The file for the controller's trials, if it was written.
    pub(super) fn thing(&self) -> Option<Thing> {
        Some(Thing::folder_of("SlurmctldPidFile", self.0.as_ref()?))
    }

    /// Removes the file, unless its file system hangs.
    pub(super) async fn remove(self) {
        let Some(path) = self.0.clone() else { return };
        if let Err(why) = REMOVAL.call(path.display(), REMOVAL_MAX, move || drop(self)).await {
            tracing::warn!("the pid file is not removed: {why}");
        }
    }
}

fn write(path: &Path) -> io::Result<()> {
    let mut options = OpenOptions::new();
    let mut file = options.write(true).create(true).truncate(true).custom_flags(link_flags(path)).open(path)?;
    writeln!(file, "{}", std::process::id())
}

impl Drop for PidFile {
    fn drop(&mut self) {
        if let Some(path) = &self.0 {
            let _ = fs::remove_file(path);
        }
    }
}
