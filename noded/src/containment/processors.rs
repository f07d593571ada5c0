//! Which thread of the host stands for each thread that slurm.conf gives the node.

use crate::host::topology::{self, Thread};
use crate::step_protocol::confinement::Processor;

/// `shape`: sockets, cores per socket and threads per core of slurm.conf. `overrides`: `config_overrides`.
///
/// Made-up hardware has the numbers from 0 and one NUMA node. Its threads share those of the host if these are too few.
pub(crate) fn of_node(shape: [u32; 3], overrides: bool, host: &[Thread]) -> Vec<Processor> {
    let [sockets, cores_per_socket, threads_per_core] = shape;
    let count = sockets * cores_per_socket * threads_per_core;
    let is_short = host.len() < count as usize;
    let is_made_up = is_short || (overrides && shape != topology::shape(host));
    // `CPUs=16` alone describes 16 cores, also on a host with 8 cores of two threads.
    let cores = topology::cores(host).into_iter();
    let by_cores: Vec<Thread> = cores.flat_map(|core| core.iter().take(threads_per_core as usize)).copied().collect();
    let host = if by_cores.len() >= count as usize { &by_cores } else { host };
    let processor = |index: u32| {
        let core = index / threads_per_core;
        let socket = core / cores_per_socket;
        // Tasks are dealt over sockets, so the sockets begin at different threads of a small host.
        let thread = host[(index + if is_short { socket % cores_per_socket } else { 0 }) as usize % host.len()];
        let (number, domain) = if is_made_up { (index, host[0].domain) } else { (thread.number, thread.domain) };
        Processor { number, host_number: thread.number, core, socket, domain }
    };
    (0..count).map(processor).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// On two cores whose second threads have the numbers 2 and 3.
    fn numbers(shape: [u32; 3]) -> (Vec<u32>, Vec<u32>) {
        let host = [0, 2, 1, 3].map(|number| Thread { socket: 0, core: number % 2, number, domain: 0 });
        of_node(shape, false, &host).iter().map(|it| (it.number, it.host_number)).unzip()
    }

    #[test]
    fn configured_cores_are_real_cores_as_far_as_the_host_has_them() {
        assert_eq!(numbers([1, 2, 2]).0, [0, 2, 1, 3]);
        assert_eq!(numbers([1, 2, 1]).0, [0, 1]);
        assert_eq!(numbers([4, 1, 1]).0, [0, 2, 1, 3]);
        assert_eq!(numbers([1, 6, 1]), (vec![0, 1, 2, 3, 4, 5], vec![0, 2, 1, 3, 0, 2]));
    }
}
