//! Remembers, outside of the state directory, that this host's controller has a state. If the directory is empty later,
//! its disk is probably not mounted. The cluster would take the controller for a new one, and retire the real store.
//!
//! May wait: it runs before the controller serves.

use std::fs::{self, File, OpenOptions};
use std::io::{Read, Write};
use std::os::unix::fs::OpenOptionsExt;

use anyhow::{Result, bail};
use muster_channel::Home;
use nix::fcntl::OFlag;

use super::plan::Plan;

/// The open record. It is written after the process has become SlurmUser.
pub(super) struct StateRecord {
    file: File,
    text: String,
}

impl StateRecord {
    /// Refuses an empty state directory if there is a record. `None`: no record is kept, because this controller is not
    /// the host's own one, as in a demo, or because it cannot be written.
    pub(super) fn check(plan: &Plan) -> Result<Option<Self>> {
        let home = Home::of_host();
        if plan.conf_path != home.slurm_conf() && !home.belongs_to(&plan.config.cluster_name) {
            return Ok(None);
        }
        let (path, dir) = (home.state_record(), plan.state_dir.display());
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).mode(0o644).custom_flags(OFlag::O_NOFOLLOW.bits());
        let mut file = match home.lock().and_then(|_| options.open(&path)) {
            Ok(file) => file,
            Err(why) => {
                tracing::warn!("a state disk that is not mounted will not be noticed: {why}");
                return Ok(None);
            }
        };
        let mut recorded = String::new();
        file.read_to_string(&mut recorded)?;
        let mut entries = fs::read_dir(&plan.state_dir).into_iter().flatten().flatten();
        if !recorded.is_empty() && entries.all(|entry| entry.file_name() == "lost+found") {
            bail!(
                "{dir} is empty, but this controller had its state in {}. Is the disk mounted? If the state is lost for \
                 good, remove {} and start again: the controller then joins as a new one",
                recorded.trim_end(),
                path.display()
            );
        }
        let text = format!("{dir}\n");
        Ok((recorded != text).then_some(Self { file, text }))
    }

    /// The controller has become a member.
    pub(super) fn write(mut self) {
        let emptied = self.file.set_len(0).and_then(|()| std::io::Seek::rewind(&mut self.file));
        let written = emptied.and_then(|()| self.file.write_all(self.text.as_bytes()));
        if let Err(why) = written.and_then(|()| self.file.sync_all()) {
            tracing::warn!("a state disk that is not mounted will not be noticed: {why}");
        }
    }
}
