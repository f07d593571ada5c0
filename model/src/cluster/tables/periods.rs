//! Stores usage by hour, day and month.

use muster_proto::durable::{TimeCorrections, UsageSubject};
use prost::Message;

use crate::accounting::{Period, Usage, hours};
use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::cluster::Cluster;
use crate::resources::Tres;

impl Cluster {
    /// Counts resources from `from_s` to `to_s`, in the hours to which this time belongs.
    pub(crate) fn count_time(&mut self, subject: &UsageSubject, tres: &Tres, from_s: u64, to_s: u64) {
        for (hour, seconds) in hours(from_s, to_s, self.meta.utc_offset_s) {
            self.add_to_period(hour, subject, &Usage { tres: tres.clone().times(seconds), ..Usage::default() });
        }
    }

    pub(crate) fn add_to_period(&mut self, period: Period, subject: &UsageSubject, usage: &Usage) {
        if *usage != Usage::default() {
            let key = period.key(subject);
            self.periods.0.entry(key.clone()).or_default().add(usage);
            self.changed.touch(Table::UsagePeriods, key);
        }
    }

    /// Takes the usage of a period that is over.
    pub(crate) fn take_period(&mut self, key: &[u8]) -> Usage {
        self.changed.touch(Table::UsagePeriods, key.to_vec());
        self.periods.0.remove(key).unwrap_or_default()
    }

    /// Writes the usage of a period that is over, where only reports read it.
    pub(crate) fn write_report(&mut self, period: Period, subject: &UsageSubject, usage: &Usage) {
        if *usage == Usage::default() {
            return;
        }
        let (mut table, mut key, value) = (Table::UsageReports, period.key(subject), Some(usage.row().encode_to_vec()));
        // A row of the history is never replaced. Reports add these rows to it.
        let was_over = |it: &TimeCorrections| period.start < period.span.first_not_over(it.usage_ms, it.report_day);
        if let Some(corrections) = self.meta.time_corrections.filter(was_over) {
            table = Table::ImportedReports;
            key.extend(corrections.import.to_be_bytes());
        }
        self.changed.write_to_disk(Row { table, key, value });
    }

    pub(super) fn stored_periods(&self) -> impl Iterator<Item = Row> {
        let row = |(key, usage): (&Vec<u8>, &Usage)| {
            let (table, value) = (Table::UsagePeriods, Some(usage.row().encode_to_vec()));
            Row { table, key: key.clone(), value }
        };
        self.periods.0.iter().map(row)
    }
}
