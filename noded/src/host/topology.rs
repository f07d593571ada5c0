//! The sockets, cores, threads and NUMA nodes of this host: from hwloc, or from /sys where hwloc is not installed.
//!
//! May wait: it reads only files of the kernel.

mod hwloc;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};

use muster_channel::inside_folder;
use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
use nix::unistd::Pid;

static KNOWN: Mutex<Known> = Mutex::new(Known { unit: SocketUnit::Package, threads: None });

struct Known {
    unit: SocketUnit,
    /// `None` until they are needed.
    threads: Option<Vec<Thread>>,
}

/// The part of a processor that counts as a socket. A host that has no such part has one socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SocketUnit {
    /// The whole processor.
    Package,
    /// `l3cache_as_socket`.
    L3Cache,
    /// `numa_node_as_socket`.
    NumaNode,
}

/// One hardware thread. Sockets and cores have any numbers that tell them apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Thread {
    pub(crate) socket: u32,
    pub(crate) core: u32,
    /// The kernel's number.
    pub(crate) number: u32,
    /// The kernel's number of its NUMA node.
    pub(crate) domain: u32,
}

/// Sets the unit for this process. Call it before any job is bound, because the order of the cores can change with it.
pub fn count_as_sockets(unit: SocketUnit) {
    let mut known = known();
    if known.unit != unit {
        *known = Known { unit, threads: None };
    }
}

/// All threads by socket and core, at least one. One that goes offline stays, so that running jobs keep their cores.
pub(crate) fn threads() -> Vec<Thread> {
    let mut known = known();
    let unit = known.unit;
    known.threads.get_or_insert_with(|| read(unit)).clone()
}

/// Takes in the threads that have come online since the last reading.
pub(super) fn find_more_threads() {
    if cpuset().is_ok_and(|usable| usable.len() > threads().len()) {
        let unit = known().unit;
        let found = read(unit);
        known().threads = Some(found);
    }
}

fn known() -> MutexGuard<'static, Known> {
    KNOWN.lock().unwrap_or_else(PoisonError::into_inner)
}

fn read(unit: SocketUnit) -> Vec<Thread> {
    // hwloc would also list the threads that the outer system has given to other jobs.
    let listed = if inside_folder().is_some() { None } else { hwloc::threads(unit) };
    let mut threads = listed.filter(|threads| !threads.is_empty()).unwrap_or_else(|| from_kernel(unit));
    threads.sort();
    threads
}

/// The kernel's numbers of the threads that are offline now. The list of online ones is made up in some containers.
pub(crate) fn offline() -> BTreeSet<u32> {
    numbers("cpu/offline").into_iter().flatten().collect()
}

/// The threads of each core.
pub(crate) fn cores(threads: &[Thread]) -> Vec<&[Thread]> {
    threads.chunk_by(|a, b| (a.socket, a.core) == (b.socket, b.core)).collect()
}

/// Sockets, cores per socket and threads per core.
pub(crate) fn shape(threads: &[Thread]) -> [u32; 3] {
    let (sockets, cores) = (threads.chunk_by(|a, b| a.socket == b.socket).count(), cores(threads).len());
    [sockets, cores / sockets, threads.len() / cores].map(|count| count as u32)
}

/// The NUMA nodes that have memory.
pub(crate) fn memory_domains() -> Vec<u32> {
    numbers("node/has_memory").unwrap_or_else(|| vec![0])
}

fn from_kernel(unit: SocketUnit) -> Vec<Thread> {
    let with_cpus = |domain| Some((domain, numbers(&format!("node/node{domain}/cpulist"))?));
    let domains: Vec<(u32, Vec<u32>)> = numbers("node/online").into_iter().flatten().filter_map(with_cpus).collect();
    let thread = |number: u32| {
        let first = |file| numbers(&format!("cpu/cpu{number}/{file}"))?.first().copied();
        let domain = domains.iter().find(|(_, cpus)| cpus.contains(&number)).map_or(0, |(domain, _)| *domain);
        let socket = match unit {
            SocketUnit::Package => first("topology/core_siblings_list").unwrap_or(0),
            // The caches before it are those of level 1 for data and for instructions, and that of level 2.
            SocketUnit::L3Cache => first("cache/index3/shared_cpu_list").unwrap_or(0),
            SocketUnit::NumaNode => domain,
        };
        let core = first("topology/thread_siblings_list").unwrap_or(number);
        Thread { socket, core, number, domain }
    };
    cpuset().ok().or_else(|| numbers("cpu/online")).unwrap_or_else(|| vec![0]).into_iter().map(thread).collect()
}

/// The online threads in the cpuset of this process: what the kernel grants if it is asked for all. As in hwloc, a
/// narrower affinity of the daemon does not count, except in `muster inside`, where it is the share of the outer job.
fn cpuset() -> nix::Result<Vec<u32>> {
    let (own, mut all) = (Pid::from_raw(0), CpuSet::new());
    (0..CpuSet::count()).try_for_each(|number| all.set(number))?;
    let before = sched_getaffinity(own)?;
    if inside_folder().is_none() {
        sched_setaffinity(own, &all)?;
    }
    let granted = sched_getaffinity(own)?;
    sched_setaffinity(own, &before)?;
    Ok((0..CpuSet::count()).filter(|number| granted.is_set(*number) == Ok(true)).map(|number| number as u32).collect())
}

/// A list such as `0-3,8`. `None` if it is missing or empty.
fn numbers(file: &str) -> Option<Vec<u32>> {
    let mut numbers = Vec::new();
    for range in fs::read_to_string(Path::new("/sys/devices/system").join(file)).ok()?.trim().split(',') {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        numbers.extend(first.parse::<u32>().ok()?..=last.parse().ok()?);
    }
    Some(numbers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernel_has_each_thread_of_hwloc_in_the_same_numa_node() {
        let Some(threads) = hwloc::threads(SocketUnit::Package) else {
            return println!("not tried: topology by hwloc: no libhwloc");
        };
        let known: Vec<_> =
            from_kernel(SocketUnit::Package).iter().map(|thread| (thread.number, thread.domain)).collect();
        assert_eq!(known.len(), threads.len());
        assert!(!threads.is_empty() && threads.iter().all(|thread| known.contains(&(thread.number, thread.domain))));
    }
}
