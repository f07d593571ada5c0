//! `-C`: this host's hardware as a line of slurm.conf.
//!
//! May wait: it runs in a process of its own.

use muster_dialect::time;
use muster_noded::host;

use super::flags::Flags;
use super::sockets;

pub(super) fn print(flags: &Flags) -> String {
    host::count_as_sockets(sockets::unit(None, &[], flags));
    let found = host::discover("/tmp");
    let name = flags.node_name.clone().unwrap_or_else(super::configuration::short_host_name);
    let parameters = flags.parameters.as_ref().map(|list| format!(" Parameters={list}")).unwrap_or_default();
    let up = host::boot_clock()() / 1000;
    format!(
        "NodeName={name} CPUs={} Boards=1 SocketsPerBoard={} CoresPerSocket={} ThreadsPerCore={} RealMemory={}{parameters}\nUpTime={}",
        found.cpus,
        found.sockets,
        found.cores_per_socket,
        found.threads_per_core,
        found.real_memory_mib,
        up_time(up)
    )
}

/// `D-HH:MM:SS`, with days even if there are none.
fn up_time(seconds: u64) -> String {
    let days = seconds / 86_400;
    let rest = time::long(seconds % 86_400);
    format!("{days}-{rest}")
}
