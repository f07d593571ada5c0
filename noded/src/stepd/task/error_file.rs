//! The supervisor's own lines in the job's standard error. A process with the user's rights writes them, because writing may block.
//! The supervisor keeps a handle that can neither read nor write, and that stays valid if the file is renamed.

use std::io::Write;
use std::os::fd::{AsFd, OwnedFd};

use muster_dialect::label::Label;
use nix::unistd::Pid;

use super::{child, opening};
use crate::job_user::JobUser;

pub(crate) struct ErrorFile {
    pub(crate) handle: OwnedFd,
    pub(crate) user: JobUser,
    /// With `--label`, the lines get the label of the task whose file this is.
    pub(crate) label: Option<Label>,
}

impl ErrorFile {
    /// Starts a process that appends whole lines, and does not wait for it.
    pub(crate) fn append(&self, lines: &str) -> nix::Result<Pid> {
        let lines = match self.label {
            Some(label) => label.lines(&mut Vec::new(), lines.as_bytes(), true),
            None => lines.as_bytes().to_vec(),
        };
        child::fork_child(true, || {
            opening::close_others(Some(self.handle.as_fd()));
            let file = self.user.take_identity().ok().and_then(|()| opening::reopen(&self.handle).ok());
            let written = file.is_some_and(|mut file| file.write_all(&lines).is_ok());
            i32::from(!written)
        })
    }
}
