//! Limits the work of one command. The rest is stored and continued by later commands, so that other
//! requests are served in between.

use crate::cluster::meter;
use crate::cluster::tables::job::Job;

/// Small records that one command changes.
pub const RECORDS_AT_ONCE_MAX: usize = 1_000;
/// A larger record counts as several small ones of this size.
const RECORD_BYTES: u64 = 2_048;
/// Records that one command examines.
const LOOKS_MAX: usize = 50_000;

/// The budget of one command.
#[derive(Debug)]
pub(crate) struct Budget {
    records: usize,
    looks: usize,
    /// Bytes that the command adds to each record.
    written: u64,
}

impl Default for Budget {
    fn default() -> Self {
        Self { records: RECORDS_AT_ONCE_MAX, looks: LOOKS_MAX, written: 0 }
    }
}

impl Budget {
    /// For a command that adds `bytes` to each record.
    pub(crate) fn writing(bytes: usize) -> Self {
        Self { written: bytes as u64, ..Self::default() }
    }

    /// Charges the change of `job`, including its live steps. `false`: the budget is used
    /// up. The first record always fits.
    pub(crate) fn take(&mut self, job: &Job) -> bool {
        let cost = cost(job.interned().bytes + self.written) + job.steps().live_count();
        // What happens to one component may happen to all.
        let cost = cost * job.row.het_size.max(1) as usize;
        let fits = cost <= self.records || self.records == RECORDS_AT_ONCE_MAX;
        self.records = if fits { self.records.saturating_sub(cost) } else { self.records };
        fits
    }

    /// Charges up to `most` records like `job`. Returns how many fit.
    pub(crate) fn take_many(&mut self, job: &Job, most: usize) -> usize {
        (0..most).take_while(|_| self.take(job)).count()
    }

    /// Charges the examination of one record. `false`: the budget is used up.
    pub(crate) fn look(&mut self) -> bool {
        meter::look();
        let left = self.looks > 0;
        self.looks = self.looks.saturating_sub(1);
        left
    }
}

fn cost(bytes: u64) -> usize {
    1 + usize::try_from(bytes / RECORD_BYTES).unwrap_or(RECORDS_AT_ONCE_MAX)
}
