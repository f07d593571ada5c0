//! The port of `SLURM_SRUN_COMM_PORT`. No node connects to srun, but programs use the number for their own rendezvous.
//!
//! So srun must not listen on it: the first task may run on this host. An abstract socket that is named after the port
//! keeps other steps of this host from choosing the same one.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

use muster_dialect::conf::{Config, Value};
use rustix::net::{AddressFamily, SocketFlags, SocketType, bind, getsockname, socket_with};

/// The port number that lets the kernel choose.
const ANY_PORT: u16 = 0;
/// How often the kernel is asked. It offers a port that another step holds only by chance.
const KERNEL_TRIES_MAX: usize = 32;

/// A TCP port that was free on this host, and that no other srun here chooses until this value is dropped.
#[derive(Debug)]
pub(super) struct StepPort {
    pub(super) number: u16,
    _claim: UnixDatagram,
}

impl StepPort {
    /// Chooses a port of `SrunPortRange`. Without that key, or if all of its ports are taken, the kernel chooses.
    pub(super) fn choose(config: &Config) -> Option<Self> {
        let of_site = match config.setting("SrunPortRange") {
            Some(Value::Ports(first, last)) if 0 < *first && first <= last => Self::in_range(*first, *last),
            _ => None,
        };
        of_site.or_else(|| (0..KERNEL_TRIES_MAX).find_map(|_| Self::claim(ANY_PORT)))
    }

    /// Begins at a random port, so that steps which other hosts start on the same node seldom get the same one.
    fn in_range(first: u16, last: u16) -> Option<Self> {
        let start = rand::random_range(first..=last);
        (start..=last).chain(first..start).find_map(Self::claim)
    }

    fn claim(port: u16) -> Option<Self> {
        let number = free_port(port)?;
        let name = SocketAddr::from_abstract_name(format!("muster-step-port-{number}")).ok()?;
        Some(Self { number, _claim: UnixDatagram::bind_addr(&name).ok()? })
    }
}

/// Binds a TCP socket to check that the port is free, and returns its number. It does not call `listen`, so it accepts
/// no connections.
fn free_port(port: u16) -> Option<u16> {
    let socket = socket_with(AddressFamily::INET, SocketType::STREAM, SocketFlags::CLOEXEC, None).ok()?;
    bind(&socket, &SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, port)).ok()?;
    let bound = SocketAddrV4::try_from(getsockname(&socket).ok()?).ok()?;
    Some(bound.port())
}
