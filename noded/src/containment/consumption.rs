//! What processes have used: from /proc while they live, and from wait4(2) when they are reaped.
//!
//! The kernel adds the counters of a reaped child to those of its parent. So the living processes of a task together have
//! its times, faults and bytes so far. Memory is only known for the moment.

use std::collections::BTreeMap;
use std::fs;

use muster_proto::durable::measure::Kind;
use nix::libc;
use rustix::param::{clock_ticks_per_second, page_size};

use super::memory_meter::MemoryMeter;
use super::proc_files::{bounded, text};
use super::process::{self, Process};

/// The quantities that could be read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Consumption(BTreeMap<Kind, u64>);

impl Consumption {
    /// What each living process and its reaped children have used, in the order of `processes`.
    pub(crate) fn of_processes(processes: &[Process], meter: &MemoryMeter) -> Vec<Self> {
        let pids: Vec<i32> = processes.iter().map(|process| process.pid).collect();
        let of_stat = |pid| Self::of_stat(&text(pid, "stat").ok()?, clock_ticks_per_second(), page_size() as u64);
        let mut all: Vec<Self> = pids.iter().map(|pid| of_stat(*pid).unwrap_or_default()).collect();
        let of_io = |pid| Self::of_io(&text(pid, "io").unwrap_or_default());
        let bytes: Vec<Self> = bounded(move || pids.into_iter().map(of_io).collect()).unwrap_or_default();
        for (found, bytes) in all.iter_mut().zip(&bytes) {
            found.add(bytes);
        }
        if let Some(reading) = meter.read(processes) {
            for (found, process) in all.iter_mut().zip(processes) {
                found.replace([(Kind::ResidentBytes, reading.get(&process.pid).copied().unwrap_or(0))]);
            }
        }
        all
    }

    /// Of a child that was just reaped. `io_before`: [`own_io`] just before that.
    pub(super) fn of_reaped(used: &libc::rusage, io_before: &str) -> Self {
        let unsigned = |number: libc::c_long| u64::try_from(number).unwrap_or(0);
        let ms = |time: libc::timeval| unsigned(time.tv_sec) * 1_000 + unsigned(time.tv_usec) / 1_000;
        let mut found = Self::of_io(&own_io());
        let mut own = Self::of_io(io_before);
        // Reading the file has counted too.
        own.add(&Self([(Kind::ReadBytes, io_before.len() as u64)].into()));
        found.combine(&own, u64::saturating_sub);
        found.0.extend([
            (Kind::CpuMs, ms(used.ru_utime) + ms(used.ru_stime)),
            (Kind::ResidentBytes, unsigned(used.ru_maxrss) * 1_024),
            (Kind::Pages, unsigned(used.ru_majflt)),
        ]);
        found
    }

    /// Fields are numbered as in proc(5). The name, field 2, may hold spaces and parentheses.
    fn of_stat(stat: &str, ticks_per_s: u64, page_bytes: u64) -> Option<Self> {
        let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
        let field = |number: usize| fields.get(number - 3)?.parse::<u64>().ok();
        let ticks = field(14)? + field(15)? + field(16)? + field(17)?;
        Some(Self(BTreeMap::from([
            (Kind::CpuMs, ticks * 1_000 / ticks_per_s),
            (Kind::Pages, field(12)? + field(13)?),
            (Kind::VirtualBytes, field(23)?),
            (Kind::ResidentBytes, field(24)? * page_bytes),
        ])))
    }

    /// All bytes of read(2) and write(2), as in Slurm: also those of pipes and of the page cache.
    fn of_io(io: &str) -> Self {
        let line = |(kind, name)| Some((kind, io.lines().find_map(|line| line.strip_prefix(name))?.parse().ok()?));
        Self([(Kind::ReadBytes, "rchar: "), (Kind::WrittenBytes, "wchar: ")].into_iter().filter_map(line).collect())
    }

    /// Replaces quantities by those of a better source.
    pub(crate) fn replace(&mut self, amounts: impl IntoIterator<Item = (Kind, u64)>) {
        self.0.extend(amounts);
    }

    pub(crate) fn resident_bytes(&self) -> u64 {
        self.0.get(&Kind::ResidentBytes).copied().unwrap_or(0)
    }

    /// Adds another process.
    pub(crate) fn add(&mut self, other: &Self) {
        self.combine(other, u64::saturating_add);
    }

    /// Takes in a later measurement of the same task.
    pub(crate) fn raise_to(&mut self, later: &Self) {
        self.combine(later, u64::max);
    }

    /// Takes in what the task had used when it was reaped. Samples are better than a peak of memory up to
    /// `doubtful_bytes`.
    pub(crate) fn complete(&mut self, reaped: &Self, doubtful_bytes: u64) {
        let sampled = self.0.get(&Kind::ResidentBytes).copied().filter(|bytes| *bytes != 0);
        let is_doubtful = reaped.0.get(&Kind::ResidentBytes).is_some_and(|bytes| *bytes <= doubtful_bytes);
        self.raise_to(reaped);
        self.0.extend(sampled.filter(|_| is_doubtful).map(|bytes| (Kind::ResidentBytes, bytes)));
    }

    pub(crate) fn amounts(&self) -> impl Iterator<Item = (Kind, u64)> {
        self.0.iter().map(|(kind, amount)| (*kind, *amount))
    }

    fn combine(&mut self, other: &Self, by: fn(u64, u64) -> u64) {
        for (kind, amount) in other.amounts() {
            let own = self.0.entry(kind).or_default();
            *own = by(*own, amount);
        }
    }
}

/// The bytes that this process and its reaped children have read and written, as text. Only root may read those of a
/// dead child itself.
pub(super) fn own_io() -> String {
    fs::read_to_string(process::root().join("self/io")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_from_before_exec_counts_only_without_a_sample() {
        let resident = |bytes| Consumption([(Kind::ResidentBytes, bytes)].into());
        for (mut sampled, reaped, expected) in
            [(resident(3), 7, 3), (resident(3), 50, 50), (Consumption::default(), 7, 7)]
        {
            sampled.complete(&resident(reaped), 10);
            assert_eq!(sampled, resident(expected));
        }
    }

    #[test]
    fn a_stat_line_counts_the_process_and_its_reaped_children() {
        let stat = "27 (a) b) R 26 26 5 0 -1 4194304 103 0 3 4 10 20 30 40 20 0 1 0 392492 3133440 379 0";
        let found: Vec<_> = Consumption::of_stat(stat, 100, 4_096).unwrap().amounts().collect();
        let memory = [(Kind::ResidentBytes, 379 * 4_096), (Kind::VirtualBytes, 3_133_440)];
        assert_eq!(found, [(Kind::CpuMs, 1_000), memory[0], memory[1], (Kind::Pages, 7)]);
    }
}
