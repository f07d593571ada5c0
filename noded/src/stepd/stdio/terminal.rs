//! The pseudo terminals of `srun --pty` and `srun --unbuffered`. They belong to the user, because programs open them by
//! name (`$(tty)`, `/dev/tty`, `screen`).

use std::fs::{self, Permissions};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::{PermissionsExt, fchown};

use nix::pty::{OpenptyResult, Winsize, openpty};
use rustix::termios::{OptionalActions, OutputModes, tcgetattr, tcsetattr};

use super::files::{Descriptor, PipeEnds, TaskStreams};
use crate::job_user::JobUser;

/// The three descriptors of a task, and the supervisor's end.
pub(crate) fn make((rows, columns): (u16, u16), user: &JobUser) -> io::Result<(TaskStreams, PipeEnds)> {
    let size = Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 };
    let pty = open(Some(&size), user)?;
    let streams = TaskStreams {
        stdin: Descriptor::Made(pty.slave.try_clone()?),
        stdout: Descriptor::Made(pty.slave.try_clone()?),
        stderr: Descriptor::Made(pty.slave),
    };
    Ok((streams, PipeEnds { terminal: Some(pty.master), ..PipeEnds::default() }))
}

/// Returns the ends for reading and for writing of a terminal that passes all bytes on unchanged. The C library flushes
/// each line to a terminal, and only full buffers to a pipe.
pub(super) fn for_output(user: &JobUser) -> io::Result<(OwnedFd, OwnedFd)> {
    let pty = open(None, user)?;
    let mut settings = tcgetattr(&pty.slave)?;
    settings.output_modes.remove(OutputModes::OPOST);
    tcsetattr(&pty.slave, OptionalActions::Now, &settings)?;
    Ok((pty.master, pty.slave))
}

fn open(size: Option<&Winsize>, user: &JobUser) -> io::Result<OpenptyResult> {
    let pty = openpty(size, None)?;
    for fd in [&pty.master, &pty.slave] {
        rustix::io::fcntl_setfd(fd, rustix::io::FdFlags::CLOEXEC)?;
    }
    give(&pty.slave, user)?;
    Ok(pty)
}

/// Sets owner and rights as a login does: `write` and `wall` run with the group tty, which may write to terminals.
fn give(slave: &OwnedFd, user: &JobUser) -> io::Result<()> {
    if !nix::unistd::Uid::effective().is_root() {
        return Ok(());
    }
    let group = crate::host::reading::text("/etc/group").ok().and_then(|groups| gid_of_tty(&groups));
    fchown(slave, Some(user.uid), Some(group.unwrap_or(user.gid)))?;
    let mode = if group.is_some() { 0o620 } else { 0o600 };
    fs::File::from(slave.try_clone()?).set_permissions(Permissions::from_mode(mode))
}

fn gid_of_tty(groups: &str) -> Option<u32> {
    let line = groups.lines().find_map(|line| line.strip_prefix("tty:"))?;
    line.split(':').nth(1)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_group_of_terminals_is_found_by_its_name() {
        assert_eq!(gid_of_tty("root:x:0:\ntty:x:5:alice\nttyx:x:6:\n"), Some(5));
        assert_eq!(gid_of_tty("root:x:0:\n"), None);
    }
}
