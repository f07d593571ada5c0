//! What a process has open, as far as that shows where its writes go.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use nix::libc;
use rustix::process::{Pid, PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};

use crate::containment::proc_files::{is_in_exec, text};
use crate::containment::process::directory;

/// Offsets in `struct tcp_info` of linux/tcp.h. The C library's declaration ends before these fields.
const NOT_SENT_AT: usize = 144;
const BYTES_SENT_AT: usize = 200;
const BYTES_RETRANSMITTED_AT: usize = 208;

/// See the module.
#[derive(Default)]
pub(super) struct Descriptors {
    /// It has a socket, a pipe or an eventfd beside its standard streams, and so can send messages.
    pub(super) has_channel: bool,
    /// The position in each file that is open for writing.
    pub(super) positions: BTreeSet<(PathBuf, u64)>,
    /// For each TCP connection, the bytes that were written to it.
    pub(super) sent: BTreeMap<Connection, u64>,
    /// The pipes from which it can read, as `/proc` names them.
    pub(super) inputs: Vec<PathBuf>,
}

/// The two ends of a TCP connection.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Connection {
    pub(super) own: SocketAddr,
    pub(super) peer: SocketAddr,
}

impl Descriptors {
    /// What cannot be read is left out. Before Linux 5.6, that is every connection.
    pub(super) fn read(pid: i32) -> Self {
        let mut all = Self::default();
        if is_in_exec(pid) {
            return all;
        }
        let process = Pid::from_raw(pid).and_then(|pid| pidfd_open(pid, PidfdFlags::empty()).ok());
        for entry in fs::read_dir(directory(pid).join("fd")).into_iter().flatten().flatten() {
            let number = entry.file_name().to_str().and_then(|name| name.parse::<RawFd>().ok());
            // Reading the link does not touch the file.
            let Some((number, target)) = number.zip(fs::read_link(entry.path()).ok()) else { continue };
            if target.is_relative() {
                all.has_channel |= number > libc::STDERR_FILENO;
                // The mode of the link is that of the descriptor.
                if entry.metadata().is_ok_and(|link| link.mode() & (libc::S_IRUSR | libc::S_IWUSR) == libc::S_IRUSR) {
                    all.inputs.push(target.clone());
                }
            } else if let Some(position) = write_position(pid, number, &target) {
                all.positions.insert((target, position));
                continue;
            }
            if target.to_string_lossy().starts_with("socket:")
                && let Some(Ok(socket)) = process.as_ref().map(|it| pidfd_getfd(it, number, PidfdGetfdFlags::empty()))
            {
                all.add_socket(socket);
            }
        }
        all
    }

    /// Those of all processes on this host that have the user and the `SLURM_JOB_ID` of `pid`, whatever their step is.
    pub(super) fn of_job(pid: i32) -> Vec<Self> {
        let owner = |pid| fs::metadata(directory(pid)).ok().map(|about| about.uid());
        let job_id = |pid| {
            let environment = text(pid, "environ").ok()?;
            environment.split('\0').find_map(|pair| pair.strip_prefix("SLURM_JOB_ID=")).map(str::to_owned)
        };
        let (user, Some(id)) = (owner(pid), job_id(pid)) else { return Vec::new() };
        let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
        let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        pids.filter(|other| owner(*other) == user && job_id(*other).as_ref() == Some(&id)).map(Self::read).collect()
    }

    fn add_socket(&mut self, socket: OwnedFd) {
        let Some(sent) = bytes_written(&socket) else { return };
        let socket = TcpStream::from(socket);
        let plain = |address: SocketAddr| SocketAddr::new(address.ip().to_canonical(), address.port());
        if let (Ok(own), Ok(peer)) = (socket.local_addr(), socket.peer_addr()) {
            self.sent.insert(Connection { own: plain(own), peer: plain(peer) }, sent);
        }
    }
}

/// `None`: it is a device, or is only read, or nothing was written yet.
fn write_position(pid: i32, number: RawFd, target: &Path) -> Option<u64> {
    if target.starts_with("/dev") && !target.starts_with("/dev/shm") {
        return None;
    }
    let info = text(pid, &format!("fdinfo/{number}")).ok()?;
    let field = |key: &str| info.lines().find_map(|line| line.strip_prefix(key)).map(str::trim);
    let flags = i32::from_str_radix(field("flags:")?, 8).ok()?;
    let position = field("pos:")?.parse().ok()?;
    if flags & libc::O_ACCMODE == libc::O_RDONLY || position == 0 { None } else { Some(position) }
}

/// `None`: it is no TCP socket.
fn bytes_written(socket: &OwnedFd) -> Option<u64> {
    let mut info = [0_u8; BYTES_RETRANSMITTED_AT + 8];
    let mut length = info.len() as libc::socklen_t;
    // SAFETY: the kernel writes at most `length` bytes, which is the size of `info`.
    let result = unsafe {
        libc::getsockopt(
            socket.as_raw_fd(),
            libc::IPPROTO_TCP,
            libc::TCP_INFO,
            info.as_mut_ptr().cast(),
            &raw mut length,
        )
    };
    if result != 0 {
        return None;
    }
    written_in(&info)
}

/// Linux counts the bytes of each retransmission as sent.
fn written_in(info: &[u8]) -> Option<u64> {
    let not_sent = u32::from_ne_bytes(*info[NOT_SENT_AT..].first_chunk()?);
    let sent = u64::from_ne_bytes(*info[BYTES_SENT_AT..].first_chunk()?);
    let retransmitted = u64::from_ne_bytes(*info[BYTES_RETRANSMITTED_AT..].first_chunk()?);
    Some(sent.saturating_sub(retransmitted) + u64::from(not_sent))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retransmitted_bytes_were_written_only_once() {
        let mut info = [0_u8; BYTES_RETRANSMITTED_AT + 8];
        info[NOT_SENT_AT..][..4].copy_from_slice(&24_u32.to_ne_bytes());
        info[BYTES_SENT_AT..][..8].copy_from_slice(&6_000_u64.to_ne_bytes());
        info[BYTES_RETRANSMITTED_AT..].copy_from_slice(&5_000_u64.to_ne_bytes());
        assert_eq!(written_in(&info), Some(1_024));
    }
}
