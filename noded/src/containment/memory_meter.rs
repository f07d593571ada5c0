//! The memory of processes by `UsePss` or `NoShared`.
//!
//! The kernel computes a proportional set size by walking all pages of the process, under a lock that can hang. That is
//! slow for a large process. So a reading that comes too late is used by the next sample. The resident set never stands in
//! for it: `OverMemoryKill` would then end a healthy job.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::ErrorKind::NotFound;
use std::sync::mpsc::{self, Receiver};

use rustix::param::page_size;

use super::proc_files::{bounded, text};
use super::process::Process;
use crate::step_protocol::confinement::MemoryMeasure;

/// Bytes by pid. A process that could not be read is missing.
pub(crate) type Reading = BTreeMap<i32, u64>;

#[derive(Default)]
pub(crate) struct MemoryMeter {
    measure: MemoryMeasure,
    /// A reading that is still under way, or that was not ready in time.
    late: Cell<Option<Receiver<Reading>>>,
}

impl MemoryMeter {
    pub(crate) fn new(measure: MemoryMeasure) -> Self {
        Self { measure, late: Cell::new(None) }
    }

    /// Whether the kernel's peak of the resident set means the same as a sample.
    pub(crate) fn measures_resident_set(&self) -> bool {
        self.measure == MemoryMeasure::Resident
    }

    /// Returns `None` if the resident set counts.
    pub(crate) fn read(&self, processes: &[Process]) -> Option<Reading> {
        let pids = || processes.iter().map(|process| process.pid).collect();
        match self.measure {
            MemoryMeasure::Resident => None,
            MemoryMeasure::Proportional => Some(self.read_slowly(pids(), proportional_bytes)),
            MemoryMeasure::Unshared => Some(read_all(pids(), unshared_bytes)),
        }
    }

    fn read_slowly(&self, pids: Vec<i32>, bytes_of: fn(i32) -> Option<u64>) -> Reading {
        let pending = self.late.take().unwrap_or_else(|| {
            let (sender, receiver) = mpsc::sync_channel(1);
            // The result comes through the channel, in time or not.
            let _ = bounded(move || sender.send(read_all(pids, bytes_of)));
            receiver
        });
        match pending.try_recv() {
            Ok(reading) => return reading,
            Err(mpsc::TryRecvError::Empty) => self.late.set(Some(pending)),
            Err(mpsc::TryRecvError::Disconnected) => {}
        }
        Reading::new()
    }
}

/// The virtual memory of all of them together.
pub(crate) fn virtual_bytes<'a>(processes: impl Iterator<Item = &'a Process>) -> u64 {
    processes.filter_map(|process| statm_bytes(process.pid)).map(|[size, ..]| size).sum()
}

fn read_all(pids: Vec<i32>, bytes_of: fn(i32) -> Option<u64>) -> Reading {
    pids.into_iter().filter_map(|pid| Some((pid, bytes_of(pid)?))).collect()
}

fn proportional_bytes(pid: i32) -> Option<u64> {
    let maps = match text(pid, "smaps_rollup") {
        // Kernels before 4.14 do not have that file.
        Err(e) if e.kind() == NotFound => text(pid, "smaps").ok()?,
        read => read.ok()?,
    };
    let kib = |line: &str| line.strip_prefix("Pss:")?.split_whitespace().next()?.parse::<u64>().ok();
    Some(maps.lines().filter_map(kib).sum::<u64>() * 1_024)
}

fn unshared_bytes(pid: i32) -> Option<u64> {
    let [_, resident, shared] = statm_bytes(pid)?;
    Some(resident.saturating_sub(shared))
}

/// Virtual, resident and shared memory. See proc_pid_statm(5).
fn statm_bytes(pid: i32) -> Option<[u64; 3]> {
    let statm = text(pid, "statm").ok()?;
    let mut bytes = statm.split(' ').map(|pages| Some(pages.parse::<u64>().ok()? * page_size() as u64));
    Some([bytes.next()??, bytes.next()??, bytes.next()??])
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn a_reading_that_comes_too_late_is_used_by_a_later_sample() {
        static RELEASE: Barrier = Barrier::new(2);
        let meter = MemoryMeter::default();
        let hangs = |_| {
            RELEASE.wait();
            Some(7)
        };
        assert_eq!(meter.read_slowly(vec![1], hangs), Reading::new());
        assert_eq!(meter.read_slowly(vec![1], |_| Some(8)), Reading::new(), "no second reading begins");
        RELEASE.wait();
        let mut samples = std::iter::repeat_with(|| meter.read_slowly(vec![1], |_| Some(8)));
        assert_eq!(samples.find(|reading| !reading.is_empty()), Some(Reading::from([(1, 7)])));
    }
}
