//! The hardware of this host, in slurmd's terms.
//!
//! May wait: it reads files of the kernel, and others only before the session begins or in a lane.

use std::fs;

use muster_proto::durable::Hardware;

use super::topology;

/// How busy the host is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// One-minute load average, hundredths.
    pub load_hundredths: u32,
    /// Free memory.
    pub free_mem_mib: u64,
}

/// Finds out what this host has. `tmp` is the path of `TmpFS`.
#[must_use]
pub fn discover(tmp: &str) -> Hardware {
    let [sockets, cores_per_socket, threads_per_core] = topology::shape(&topology::threads());
    let system = rustix::system::uname();
    let text = |part: &std::ffi::CStr| part.to_string_lossy().into_owned();
    Hardware {
        cpus: topology::threads().len() as u32,
        sockets,
        cores_per_socket,
        threads_per_core,
        real_memory_mib: memory_mib(),
        tmp_disk_mib: disk_mib(tmp),
        gres: Vec::new(),
        serial: super::identity::serial().into(),
        arch: text(system.machine()),
        os: format!("{} {} {}", text(system.sysname()), text(system.release()), text(system.version())),
    }
}

/// Like [`discover`], with the CPUs that have come online since.
#[must_use]
pub fn discover_with_new_cpus(tmp: &str) -> Hardware {
    topology::find_more_threads();
    discover(tmp)
}

/// How busy the host is now.
pub(crate) fn load() -> Load {
    let average = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    let average: f64 = average.split(' ').next().and_then(|first| first.parse().ok()).unwrap_or(0.0);
    Load { load_hundredths: (average * 100.0) as u32, free_mem_mib: memory_kib("MemFree:") / 1024 }
}

/// All memory of the host.
pub(crate) fn memory_mib() -> u64 {
    memory_kib("MemTotal:") / 1024
}

fn memory_kib(key: &str) -> u64 {
    let info = fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let line = info.lines().find_map(|line| line.strip_prefix(key));
    line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or(0)
}

fn disk_mib(path: &str) -> u64 {
    rustix::fs::statvfs(path).map_or(0, |about| about.f_blocks * about.f_frsize / (1024 * 1024))
}

#[cfg(test)]
mod tests {
    #[test]
    fn this_host_has_processors_and_memory_that_multiply() {
        let found = super::discover("/tmp");
        assert!(found.cpus >= 1 && found.real_memory_mib > 0);
        assert!(found.sockets * found.cores_per_socket * found.threads_per_core <= found.cpus);
    }
}
