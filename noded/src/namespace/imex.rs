//! `switch/nvidia_imex`: the device file of a job's channel. Source: NVIDIA's IMEX guide, "IMEX Channels".
//!
//! CUDA takes the lowest channel that it can open. So a step gets a private directory that has only its own.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use nix::libc::{MS_NOEXEC, MS_NOSUID, MS_REC, MS_SLAVE};
use nix::sched::{CloneFlags, unshare};
use nix::sys::stat::{Mode, SFlag, makedev, mknod};

use super::mounts::mount;

/// The name of the driver in `/proc/devices`, and of the directory in `/dev`.
const CHANNELS: &str = "nvidia-caps-imex-channels";

/// Moves this process, which is root and has one thread, into a new mount namespace with that directory. Does nothing
/// on a host without the driver.
pub(crate) fn show_imex_channel(channel: u32) -> io::Result<()> {
    let Some(major) = major_number(&fs::read_to_string("/proc/devices")?) else { return Ok(()) };
    let directory = Path::new("/dev").join(CHANNELS);
    fs::create_dir_all(&directory)?;
    unshare(CloneFlags::CLONE_NEWNS)?;
    mount("", Path::new("/"), MS_REC | MS_SLAVE)?;
    mount("tmpfs", &directory, MS_NOSUID | MS_NOEXEC)?;
    fs::set_permissions(&directory, Permissions::from_mode(0o755))?;
    let file = directory.join(format!("channel{channel}"));
    mknod(&file, SFlag::S_IFCHR, Mode::empty(), makedev(major, channel.into()))?;
    fs::set_permissions(file, Permissions::from_mode(0o666))
}

fn major_number(devices: &str) -> Option<u64> {
    devices.lines().find_map(|line| line.strip_suffix(CHANNELS)?.trim().parse().ok())
}
