//! Binds threads to processors.

use nix::errno::Errno;
use nix::libc::{self, c_ulong};

/// Thread 0 is the caller. The `cpu_set_t` of the C library ends at 1,024 processors.
pub(crate) fn set_affinity(thread: i32, cpus: impl Iterator<Item = u32>) -> nix::Result<()> {
    let mask = kernel_mask(cpus);
    // SAFETY: the kernel reads so many bytes of the mask.
    Errno::result(unsafe { libc::syscall(libc::SYS_sched_setaffinity, thread, size_of_val(&mask[..]), mask.as_ptr()) })
        .map(drop)
}

/// Processors or NUMA nodes as the kernel takes them.
pub(crate) fn kernel_mask(numbers: impl Iterator<Item = u32>) -> Vec<c_ulong> {
    let mut words = Vec::new();
    for number in numbers {
        let at = (number / c_ulong::BITS) as usize;
        words.resize(words.len().max(at + 1), 0);
        words[at] |= 1 << (number % c_ulong::BITS);
    }
    words
}
