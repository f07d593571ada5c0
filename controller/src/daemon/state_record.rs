//! Remembers, outside of the state directory, that this host's controller has a state. If the directory is empty later,
//! its disk is probably not mounted. The cluster would take the controller for a new one, and retire the real store.
//!
//! May wait: it runs before the controller serves.

use std::fs::{File, OpenOptions};
use std::io::{Read, Write};
use std::os::unix::fs::OpenOptionsExt;

use anyhow::Result;
use muster_channel::Home;
use nix::fcntl::OFlag;

use super::plan::Plan;

/// The open record. It is written after the process has become SlurmUser.
pub(super) struct StateRecord {
    file: File,
    recorded: String,
    text: String,
}

impl StateRecord {
    /// `None`: no record is kept, because this controller is not the host's own one, as in a demo, or because it cannot
    /// be written.
    pub(super) fn open(plan: &Plan) -> Result<Option<Self>> {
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
        Ok(Some(Self { file, recorded, text: format!("{dir}\n") }))
    }

    /// Whether this host's controller has had a state.
    pub(super) fn had_store(&self) -> bool {
        !self.recorded.is_empty()
    }

    /// The controller has become a member.
    pub(super) fn write(mut self) {
        if self.recorded == self.text {
            return;
        }
        let emptied = self.file.set_len(0).and_then(|()| std::io::Seek::rewind(&mut self.file));
        let written = emptied.and_then(|()| self.file.write_all(self.text.as_bytes()));
        if let Err(why) = written.and_then(|()| self.file.sync_all()) {
            tracing::warn!("a state disk that is not mounted will not be noticed: {why}");
        }
    }
}
