//! Tasks that try the limits of their step.

use std::collections::BTreeSet;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};
use std::{fs, io};

use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

use super::super::verdict::{Verdict, print_value};
use super::number;

/// How long a node may take to end a process. `OverMemoryKill` needs a sample for that.
const KILLED_WITHIN: Duration = Duration::from_secs(8);
/// A detached child that the node overlooks ends by itself after so many seconds, a little later than its job.
const DETACHED_S: &str = "301";
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Asks the kernel for all CPUs first. A cpuset grants only those of the step.
pub(super) fn leave_cores(allocated: usize) -> io::Result<()> {
    let mut all = CpuSet::new();
    for cpu in 0..CpuSet::MAX_CPU {
        all.set(cpu);
    }
    sched_setaffinity(None, &all)?;
    count_cores(allocated)
}

/// Counts cores and not threads, because a CPU of slurm.conf can be a whole core.
pub(super) fn count_cores(allocated: usize) -> io::Result<()> {
    let mask = sched_getaffinity(None)?;
    let cores: BTreeSet<String> = (0..CpuSet::MAX_CPU).filter(|cpu| mask.is_set(*cpu)).map(core_of).collect();
    if cores.len() > allocated {
        Verdict::Failed(format!("a task can use {} cores, and its job has {allocated}", cores.len())).print();
    } else {
        Verdict::Passed("a task has no more cores than its job".into()).print();
    }
    Ok(())
}

fn core_of(cpu: usize) -> String {
    let path = format!("/sys/devices/system/cpu/cpu{cpu}/topology/thread_siblings_list");
    fs::read_to_string(path).unwrap_or_else(|_| cpu.to_string())
}

/// Prints a verdict only if the task survives.
pub(super) fn fill_memory(limit_mib: usize, fill_mib: usize) -> io::Result<()> {
    // `VSizeFactor` limits the address space.
    if std::hint::black_box(&mut Vec::<u8>::new()).try_reserve_exact(fill_mib << 20).is_err() {
        Verdict::Passed("a task cannot allocate more than its memory".into()).print();
        return Ok(());
    }
    print_value("filling", &fill_mib.to_string());
    let _block = std::hint::black_box(vec![1_u8; fill_mib << 20]);
    sleep(KILLED_WITHIN);
    let status = fs::read_to_string("/proc/self/status")?;
    let resident_kib = status.split_whitespace().skip_while(|word| *word != "RssAnon:").nth(1);
    if number(resident_kib.unwrap_or_default())? > limit_mib << 10 {
        Verdict::Failed(format!("a task has used {fill_mib} MiB, and its limit is {limit_mib} MiB")).print();
    } else {
        Verdict::Passed("a task is swapped out above its memory".into()).print();
    }
    Ok(())
}

/// Leaves a child behind that has its own session, no variable and no pipe of the step.
pub(super) fn detach() -> io::Result<()> {
    let mut command = Command::new("sleep");
    command.arg(DETACHED_S).env_clear().stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // SAFETY: setsid is one system call, and allocates nothing.
    unsafe { command.pre_exec(|| Ok(rustix::process::setsid().map(drop)?)) };
    print_value("pid", &command.spawn()?.id().to_string());
    Ok(())
}

/// Looks for the child of [`detach`] from a later step.
pub(super) fn await_end(pid: usize) {
    let deadline = Instant::now() + KILLED_WITHIN;
    let arguments = format!("sleep\0{DETACHED_S}\0");
    while fs::read_to_string(format!("/proc/{pid}/cmdline")).is_ok_and(|found| found.ends_with(&arguments)) {
        if Instant::now() >= deadline {
            return Verdict::Failed("a detached child has outlived its step".into()).print();
        }
        sleep(POLL_INTERVAL);
    }
    Verdict::Passed("a detached child ends with its step".into()).print();
}
