//! Finds the job from which an ssh connection comes. It asks no other host, so a login never waits for one
//! (docs/internals/steps.md#logins-and-private-directories).
//!
//! May wait: it runs in a process of its own.

use std::collections::BTreeSet;
use std::ffi::CStr;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::sync::mpsc;
use std::time::Duration;

use muster_dialect::conf::NodeConf;
use muster_noded::spool::LoginJob;
use nix::libc;
use rustix::net::SocketAddrAny;

/// How long a login waits for the name of its source. Without the name, its job is unknown.
const NAME_WAIT_MAX: Duration = Duration::from_secs(2);

/// The two ends of an ssh connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Connection {
    client: SocketAddr,
    server: SocketAddr,
}

impl Connection {
    /// Reads `SSH_CONNECTION`, which has the address and the port of the client, and then those of the server.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let words: Vec<&str> = text.split(' ').collect();
        let [client, client_port, server, server_port] = words[..] else { return None };
        let end = |address: &str, port: &str| {
            Some(SocketAddr::new(address.parse::<IpAddr>().ok()?.to_canonical(), port.parse().ok()?))
        };
        Some(Self { client: end(client, client_port)?, server: end(server, server_port)? })
    }

    /// Returns the jobs from which the connection may come. On this host, the job must have the client's socket. From another
    /// host, the job must have that node.
    pub(super) async fn sources<'a>(self, jobs: &'a [LoginJob], nodes: &[NodeConf]) -> Vec<&'a LoginJob> {
        let Some(socket) = self.local_socket() else {
            let names = node_names(self.client.ip(), nodes);
            return jobs.iter().filter(|job| job.nodes().iter().any(|node| names.contains(node))).collect();
        };
        for job in jobs {
            if job.pids().await.into_iter().any(|pid| has_open(pid, &socket)) {
                return vec![job];
            }
        }
        Vec::new()
    }

    /// The client's socket as `/proc/PID/fd` names it, if the client runs on this host.
    fn local_socket(self) -> Option<String> {
        let as_ipv6 = Self { client: mapped(self.client), server: mapped(self.server) };
        let find = |table: &str, ends: Self| ends.inode_in(&fs::read_to_string(table).ok()?);
        let inode = find("/proc/net/tcp", self).or_else(|| find("/proc/net/tcp6", as_ipv6))?;
        Some(format!("socket:[{inode}]"))
    }

    /// The columns of the table are in proc_net(5).
    fn inode_in(self, table: &str) -> Option<String> {
        let (client, server) = (table_text(self.client), table_text(self.server));
        for line in table.lines() {
            let columns: Vec<&str> = line.split_whitespace().collect();
            if let [_, local, remote, _, _, _, _, _, _, inode, ..] = columns[..]
                && local == client
                && remote == server
            {
                return Some(inode.to_owned());
            }
        }
        None
    }
}

/// A socket of IPv6 can connect to an address of IPv4, as those of Java do.
fn mapped(end: SocketAddr) -> SocketAddr {
    match end {
        SocketAddr::V4(end) => SocketAddr::new(end.ip().to_ipv6_mapped().into(), end.port()),
        SocketAddr::V6(_) => end,
    }
}

/// The kernel prints an address as words of 32 bits, in the byte order of the host.
fn table_text(end: SocketAddr) -> String {
    let bytes = match end.ip() {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    };
    let mut text = String::new();
    for word in bytes.as_chunks::<4>().0 {
        text += &format!("{:08X}", u32::from_ne_bytes(*word));
    }
    format!("{text}:{:04X}", end.port())
}

fn has_open(pid: u32, socket: &str) -> bool {
    let mut descriptors = fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    descriptors.any(|descriptor| fs::read_link(descriptor.path()).is_ok_and(|target| target.as_os_str() == socket))
}

/// The names of the nodes that have this address, or else the host name that belongs to it.
fn node_names(address: IpAddr, nodes: &[NodeConf]) -> BTreeSet<String> {
    let with_address = nodes.iter().filter(|node| node.addr.parse() == Ok(address));
    let mut names: BTreeSet<String> = with_address.map(|node| node.name.clone()).collect();
    if names.is_empty()
        && let Some(host) = host_name(address)
    {
        let is_host = |name: &str| without_domain(name).eq_ignore_ascii_case(without_domain(&host));
        let on_host = nodes.iter().filter(|node| is_host(&node.hostname) || is_host(&node.addr));
        names.extend(on_host.map(|node| node.name.clone()));
        // A dynamic node is in no file.
        names.insert(without_domain(&host).to_owned());
    }
    names
}

fn without_domain(host: &str) -> &str {
    host.split('.').next().unwrap_or(host)
}

/// Asks on another thread, which ends with the process if the name service hangs.
fn host_name(address: IpAddr) -> Option<String> {
    let (answer, answered) = mpsc::channel();
    std::thread::Builder::new().spawn(move || answer.send(look_up_name(address))).ok()?;
    answered.recv_timeout(NAME_WAIT_MAX).ok()?
}

fn look_up_name(address: IpAddr) -> Option<String> {
    let address = SocketAddrAny::from(SocketAddr::new(address, 0));
    let mut name = [0_u8; libc::NI_MAXHOST as usize];
    // SAFETY: the address and the buffer have the lengths that are passed with them.
    let error = unsafe {
        libc::getnameinfo(
            address.as_ptr().cast(),
            address.addr_len(),
            name.as_mut_ptr().cast(),
            libc::NI_MAXHOST,
            std::ptr::null_mut(),
            0,
            libc::NI_NAMEREQD,
        )
    };
    if error != 0 {
        return None;
    }
    Some(CStr::from_bytes_until_nul(&name).ok()?.to_str().ok()?.to_owned())
}
