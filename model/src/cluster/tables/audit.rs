//! The entries of the audit. Like records they are kept in series, each with a fixed number of its newest entries. But
//! they are only on disk: memory has one count for each series.
//!
//! ```text
//! Audit   series (1) | position in the series, from 0 (8)  ─► AuditRow
//! ```
//!
//! Positions have no gaps, so apply knows the key of the entry that it drops, and readers can search by halving.

use std::ops::Range;

use muster_proto::durable::AuditRow;
use prost::Message;

use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::cluster::Cluster;

/// Entries that each series of the audit keeps. An entry takes about 100 bytes of disk, and 2 KiB at most.
const AUDIT_ENTRIES_MAX: u64 = 500_000;

/// An entry can only push out entries of its own series. The numbers are durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuditSeries {
    /// Changes by operators and administrators.
    Administrators = 0,
    /// Changes by all other users, and what was refused to them.
    Users = 1,
    /// The routine entries of all jobs: submits, steps, and ends of allocations.
    Work = 2,
    /// What the leader and the nodes did by themselves.
    Cluster = 3,
}

impl AuditSeries {
    /// In the order of their numbers.
    pub const ALL: [Self; 4] = [Self::Administrators, Self::Users, Self::Work, Self::Cluster];

    /// Those in which an entry can be erased with its user. What administrators did stays.
    pub const OF_USERS: [Self; 2] = [Self::Users, Self::Work];

    /// The key of the entry at `position`.
    pub fn key(self, position: u64) -> Vec<u8> {
        [&[self as u8][..], &position.to_be_bytes()].concat()
    }
}

impl Cluster {
    /// For a task of an array, the id of the array.
    pub(crate) fn job_id_of(&self, sluid: u64) -> Option<u32> {
        let row = &self.jobs.get(sluid)?.row;
        Some(if row.array_job_id == 0 { row.job_id } else { row.array_job_id })
    }

    /// The positions of the entries that `series` has.
    pub fn audit_positions(&self, series: AuditSeries) -> Range<u64> {
        let end = self.meta.audit_entries.get(series as usize).copied().unwrap_or(0);
        end.saturating_sub(AUDIT_ENTRIES_MAX)..end
    }

    /// Gives the entry its number and time, and drops the oldest one of a full series.
    pub(crate) fn write_audit(&mut self, series: AuditSeries, row: AuditRow) {
        let position = self.audit_positions(series).end;
        let counts = &mut self.meta.audit_entries;
        counts.resize(counts.len().max(AuditSeries::ALL.len()), 0);
        counts[series as usize] += 1;
        let row = AuditRow { number: counts.iter().sum(), time_ms: self.now_ms(), ..row };
        let mut write = |at, value| self.changed.write_to_disk(Row { table: Table::Audit, key: series.key(at), value });
        write(position, Some(row.encode_to_vec()));
        if let Some(oldest) = position.checked_sub(AUDIT_ENTRIES_MAX) {
            write(oldest, None);
        }
    }
}
